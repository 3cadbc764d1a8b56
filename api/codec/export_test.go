package codec

const MaxParts = maxParts

var (
	RemainingParts = remainingFieldBudget
	CountJSONParts = countJSONFields
	CheckDecoding  = checkDecoding
	EnumForm       = enumForm
	Patterns       = patterns
)
