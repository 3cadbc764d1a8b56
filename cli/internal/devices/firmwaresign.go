package devices

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/mcuboot"
)

// The largest file of an image with its padding, and the largest signed part.
const maxImageFile, maxSignedPart = 64 << 20, 16 << 20

var imageSchemes = map[mcuboot.Scheme]warderv1.ImageScheme{
	mcuboot.SHA384: warderv1.ImageScheme_IMAGE_SCHEME_SHA384,
	mcuboot.SHA512: warderv1.ImageScheme_IMAGE_SCHEME_SHA512,
	mcuboot.Pure:   warderv1.ImageScheme_IMAGE_SCHEME_PURE,
}

type imageOptions struct {
	out, keyFormat                      string
	keyVersion, hexAddress, trailerSize uint32
	isForNewBootLoader                  bool
}

func newFirmwareSignCmd(sess *session.Session) *cobra.Command {
	var o imageOptions
	cmd := &cobra.Command{
		Use: "sign KEY IMAGE", Short: "Sign an MCUboot image, unless it is a rollback",
		Long: `Sign an image that "imgtool sign" has made, without a key or with a development key. The cluster reads the version and the security
counter from the image. It refuses the image if either is below that of an image that the key has signed.

The command verifies the image's hash, keeps its options and its trailer, and verifies the result. The image may be binary or Intel HEX.
The result is HEX if --out ends in .hex, binary if it ends in .bin, and otherwise like the input.

A boot loader trusts one version of a key. If the key has several, give --key-version. Without it, the command asks at a terminal;
elsewhere it refuses.`,
		Example: "  warder firmware sign plant/boot zephyr.unsigned.bin --out zephyr.signed.bin\n" +
			"  warder firmware sign plant/boot zephyr.signed.hex --key-version 1 --out release.hex",
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := o.readImage(sess, args[1], cmd.Flags().Changed("hex-address"))
			if err != nil {
				return err
			}
			if err := certfile.CheckNotExist(o.out); err != nil {
				return err
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error { return o.sign(c, namespace, name, file) })
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.out, "out", "", "new file for the signed image")
	session.AddKeyVersionFlag(cmd, &o.keyVersion)
	f.StringVar(&o.keyFormat, "public-key-format", "", "put the key's hash or the full key into the image: hash or full (default: as in the input, else hash)")
	f.Uint32Var(&o.hexAddress, "hex-address", 0, "the slot's address for Intel HEX, such as 0xc000 (default: as in the input)")
	f.Uint32Var(&o.trailerSize, "trailer-size", 0, "bytes that the boot loader needs at the end of a padded image (default: the largest usual size that fits)")
	f.BoolVar(&o.isForNewBootLoader, "new-boot-loader", false, "sign although the input is signed with another algorithm than the key's")
	command.CompleteFlagValues(cmd, "public-key-format", "hash", "full")
	return command.Require(cmd, "out")
}

// readImage returns the image in the form of the output. It refuses what no key could sign.
func (o imageOptions) readImage(sess *session.Session, path string, hasAddress bool) (file mcuboot.File, err error) {
	if o.keyFormat != "" && o.keyFormat != "hash" && o.keyFormat != "full" {
		return file, failure.New("use one of: hash, full", "invalid --public-key-format %q", o.keyFormat)
	}
	data, err := sess.ReadLongFile("image", path, maxImageFile)
	if err != nil {
		return file, err
	}
	if file, err = mcuboot.Load(data); err == nil && len(file.Signed) > maxSignedPart {
		err = fmt.Errorf("it has more than %d MiB", maxSignedPart>>20)
	}
	if err != nil {
		return file, failure.New(adviceForInput(err), "image %s: %w", path, err)
	}
	file.FullKey, file.TrailerSize = o.keyFormat == "full" || o.keyFormat == "" && file.FullKey, int64(o.trailerSize)
	address, extension := int64(-1), strings.ToLower(filepath.Ext(o.out))
	if hasAddress {
		address = int64(o.hexAddress)
	}
	switch {
	case extension == ".hex" || extension != ".bin" && file.IsHex():
		if err := file.ToHex(address); err != nil {
			return file, failure.New("give the slot's address with --hex-address, or write a .bin file", "image %s: %w", path, err)
		}
	case hasAddress:
		return file, failure.New("let --out end in .hex", "--hex-address needs Intel HEX as the output")
	default:
		if err := file.ToBinary(); err != nil {
			return file, failure.New("let --out end in .hex, or sign imgtool's binary file", "image %s: %w", path, err)
		}
	}
	return file, explainImageError(path, file.Check())
}

// adviceForInput returns the next step for a file that cannot be loaded.
func adviceForInput(err error) string {
	switch {
	case errors.Is(err, mcuboot.ErrEncrypted):
		return "run imgtool sign without --encrypt, if your boot loader accepts plain images; encrypted ones need imgtool with a key file"
	case errors.Is(err, mcuboot.ErrCompressed):
		return "run imgtool sign without --compression, if the plain image fits its slot; compressed ones need imgtool with a key file"
	case errors.Is(err, mcuboot.ErrBigEndian):
		return "run imgtool sign without --endian big, if the device is little-endian; a big-endian one needs imgtool with a key file"
	case errors.Is(err, mcuboot.ErrMerged):
		return "sign each image before you merge them"
	}
	return "build the image again with imgtool sign, and give its file unchanged"
}

func explainImageError(path string, err error) error {
	next := "make the image smaller or its slot larger, and check the options of imgtool"
	switch {
	case err == nil:
		return nil
	case errors.Is(err, mcuboot.ErrSignature):
		next = "report this as a bug"
	case errors.Is(err, mcuboot.ErrTrailer):
		next = "make the image smaller or its slot larger; if the trailer is smaller, give --trailer-size"
	}
	return failure.New(next, "image %s: %w", path, err)
}

func (o imageOptions) sign(issuer *session.Client, namespace, name string, file mcuboot.File) (err error) {
	request := &warderv1.SignImageRequest{Namespace: namespace, Name: name, Image: file.Signed, Scheme: imageSchemes[file.Scheme], UpdateBootRecord: file.HasBootRecord()}
	request.RefuseToGuessVersion = true
	if !o.isForNewBootLoader {
		request.SignatureTlv = uint32(file.SignatureTLV())
	}
	if request.KeyVersion, err = issuer.AskKeyVersion(namespace, name, o.keyVersion); err != nil {
		return err
	}
	c, err := issuer.DialWithGrant(session.NewGrant("key.sign", "key", namespace, name), time.Minute)
	if err != nil {
		return err
	}
	defer c.Close()
	reply, err := firmwareService(c).SignImage(c.Context(), request)
	if err != nil {
		return failure.WithHint(err, client.ReasonError(warderv1.Reason_REASON_TOO_LARGE), "raise limits.body_bytes on the nodes above the image's size")
	}
	key, err := mcuboot.ParseKey(reply.GetPublicKey(), file.Scheme)
	if err != nil {
		return failure.New("report this as a bug of the server", "%w", err)
	}
	signed, err := file.WithSignature(key, reply.GetSignature())
	if err != nil {
		return explainImageError(c.Args[1], err)
	}
	if err := certfile.WriteNew(o.out, signed, 0o644); err != nil {
		return err
	}
	return c.Show(reply, func(t *output.Table) {
		t.Row("version", reply.GetRecord().GetImageVersion())
		t.Row("security counter", reply.GetRecord().GetSecurityCounter())
		t.Row("key version", reply.GetRecord().GetKeyVersion())
		t.Row("digest", reply.GetRecord().GetDigest())
		t.Row("written to", o.out)
	})
}
