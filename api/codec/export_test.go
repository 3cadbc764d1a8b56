package codec

const MaxParts = maxParts

var (
	RemainingParts = remainingFieldBudget
	CountJSONParts = countJSONFields
	EnumForm       = enumForm
	Patterns       = patterns
)
