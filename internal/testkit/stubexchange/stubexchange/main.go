// Command stubexchange runs the stub exchanges for the demonstration, and for bots that you want to try without money.
//
// A node reaches them with brokers.proxy and brokers.ca_file in its configuration, over REST, WebSocket and FIX.
// The program prints each executed order as a line of JSON.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/fixexchange"
)

var (
	listen     = flag.String("listen", "127.0.0.1:8090", "`address` of the HTTP proxy that leads to the exchanges")
	caFile     = flag.String("ca-file", "exchanges.pem", "`file` to write the exchanges' certificate authority to")
	keyFile    = flag.String("key-file", "exchange-key.json", "`file` with the API key for all exchanges; it is created if it is missing")
	walletFile = flag.String("wallet-file", "", "`file` to write Hyperliquid's account (api_key) and API wallet (private_key) to")
	isMoving   = flag.Bool("moving-price", false, "move Bitcoin between 48500 and 50000, and Ether between 2425 and 2500")
	isNew      = flag.Bool("new-account", false, "give the account at Binance no Bitcoin, and its key no right to withdraw")
	webhook    = flag.String("webhook", "", "`address` of a receiver of notifications, which prints them to stderr")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "stubexchange:", err)
		os.Exit(1)
	}
}

func run() error {
	key, err := readOrCreateKey(*keyFile)
	if err != nil {
		return err
	}
	if *walletFile != "" {
		address, privateKey := key.Wallet()
		if err := os.WriteFile(*walletFile, fmt.Appendf(nil, `{"api_key":%q,"private_key":%q}`, address, privateKey), 0o600); err != nil {
			return err
		}
	}
	exchanges, err := stubexchange.New(key)
	if err != nil {
		return err
	}
	setPrice(exchanges, 50000)
	if *isNew {
		exchanges.Account("binance").Set("may_withdraw", "false")
		exchanges.Account("binance").SetBalance("spot", "BTC", 0)
	}
	output := json.NewEncoder(os.Stdout)
	exchanges.Executed = func(o stubexchange.Order) { _ = output.Encode(o) } // the order is executed, even if nobody reads the line
	if *isMoving {
		go exchanges.MovePrices(context.Background(), func(bitcoin float64) { setPrice(exchanges, bitcoin) })
	}
	listener, err := net.Listen("tcp", *listen)
	if err != nil {
		return err
	}
	if err := os.WriteFile(*caFile, exchanges.CA(), 0o644); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "stubexchange: listening on", listener.Addr())
	server := &http.Server{Handler: fixexchange.New(exchanges), ReadHeaderTimeout: 10 * time.Second}
	ended := make(chan error, 2)
	go func() { ended <- server.Serve(listener) }()
	if *webhook != "" {
		receiver := &http.Server{Addr: *webhook, Handler: http.HandlerFunc(printNotification), ReadHeaderTimeout: 10 * time.Second}
		go func() { ended <- receiver.ListenAndServe() }()
	}
	return <-ended
}

func printNotification(_ http.ResponseWriter, r *http.Request) {
	if body, err := io.ReadAll(r.Body); err == nil {
		fmt.Fprintf(os.Stderr, "notification: %s\n", body)
	}
}

func setPrice(exchanges *stubexchange.Server, price float64) {
	for _, symbol := range []string{"BTCUSDT", "BTC-USDT", "BTC_USDT", "XBTUSDT", "btcusdt", "BTC/USDC:USDC"} { // the same pair, as each exchange spells it
		exchanges.SetPrice(symbol, strconv.FormatFloat(price, 'f', -1, 64))
	}
}

// readOrCreateKey returns the key in the file. If there is no file, it creates one with a new key.
func readOrCreateKey(path string) (key stubexchange.Key, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if key, err = stubexchange.NewKey(); err != nil {
			return key, err
		}
		if text, err = json.Marshal(key); err != nil {
			return key, err
		}
		return key, os.WriteFile(path, text, 0o600)
	}
	if err != nil {
		return key, err
	}
	if err := json.Unmarshal(text, &key); err != nil {
		return key, fmt.Errorf("%s contains no API key: %w", path, err)
	}
	return key, nil
}
