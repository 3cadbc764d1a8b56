package stubexchange

// PublishedError is an exchange's answer to a new order that has failed.
type PublishedError struct {
	Name     string
	Response Response
	IsClear  bool // the exchange has certainly not placed the order
}
