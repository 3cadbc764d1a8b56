package broker

import (
	"crypto"
	"errors"
	"fmt"
	"time"
)

// valueType is the type of an expression's value.
type valueType uint8

const (
	typeText valueType = iota + 1
	typeBytes
	typeBool
	typeLiteral // a string in the profile, which is checked when the profile is loaded
	typeEd25519
	typeRSA
	typeP256
	typeSigner // an Ed25519 or P-256 key
	typeAny
	typeWallet // a secp256k1 key
)

func (t valueType) String() string {
	return [...]string{"no value", "text", "bytes", "a condition", "a literal string", "an Ed25519 key", "an RSA key", "a P-256 key", "an Ed25519 or P-256 key", "any value", "a wallet's key"}[t]
}

// accepts reports whether a value of type v can be used where t is required.
func (t valueType) accepts(v valueType) bool {
	switch t {
	case typeBytes:
		return v == typeText || v == typeBytes
	case typeSigner:
		return v == typeEd25519 || v == typeP256
	case typeAny:
		return true
	}
	return t == v
}

// value is the value of an expression: text or bytes, a condition, or a key.
type value struct {
	bytes  []byte
	isTrue bool
	key    crypto.Signer
}

func textValue(s string) value { return value{bytes: []byte(s)} }

func boolValue(isTrue bool) value { return value{isTrue: isTrue} }

// evaluation is what expressions read while one request is signed, while orders are read from it, or while an answer is read.
type evaluation struct {
	request  *parsedRequest
	order    *paramObject // the order that is being read; nil while signing
	row      Row          // the part of a broker's answer that is being read
	fields   *Fields      // the credential; nil while an order is read
	now      time.Time
	timeUnit string      // of the broker's timestamps
	seen     hostAndPath // what expressions see instead of the request's host and path; can be zero
	// stripped holds the caller's own key and signature, which were removed from the request before signing.
	stripped []strippedValue
	vars     []value // in the order of their definitions
	// callerSignature is the signature that the caller made with a lease. It is set only while a lease is verified.
	callerSignature []byte
	// symbols finds the symbol for an ID in an order. If it is nil, an expression that needs it sets lacksSymbols.
	symbols      SymbolLookup
	lacksSymbols bool

	work      int     // see meter
	arguments []value // a stack with the arguments of the running operations
}

type strippedValue struct {
	from place
	text string
}

// expression is an expression in a profile. It is compiled when the profile is loaded.
type expression struct {
	source   string
	tree     exprNode
	isGuard  bool // see absence.go
	result   valueType
	evaluate func(*evaluation) (value, error) // nil if the profile does not have this expression
}

// UnmarshalText stores an expression of a profile. It is compiled later, because it can refer to other parts of the profile.
func (x *expression) UnmarshalText(text []byte) error {
	x.source = string(text)
	return nil
}

// operation is a function or an input that expressions can use.
type operation struct {
	params   []valueType // nil for an input, which is written without parentheses
	variadic bool        // the last parameter can be repeated
	result   valueType
	check    func(literals []string) error // checks the literal arguments when the profile is loaded; can be nil
	run      operationFunc
	// bind builds the run function from the literal arguments when the profile is loaded. An operation that sets bind needs neither check nor run.
	bind func(literals []string) (operationFunc, error)
}

type operationFunc func(e *evaluation, args []value) (value, error)

// scope contains the names that an expression can use.
type scope struct {
	// secret returns the type of a credential's field, and whether it is a login's token. Without it, expressions cannot read the credential.
	secret func(name string) (t fieldType, isToken bool, err error)
	// visit, if set, is called for each name and call in an expression.
	visit func(exprNode)

	operations map[string]operation
	vars       map[string]expression
	isMetered  bool
	inGuard    bool
}

// newRequestScope returns the scope of expressions that read requests. isMetered bounds their work, which a stored profile needs.
func newRequestScope(isMetered bool) *scope {
	s := &scope{operations: operations(), vars: map[string]expression{}, isMetered: isMetered}
	addInputOperations(s.operations)
	addKeyOperations(s.operations)
	return s
}

// allowSymbolOf adds the operation symbol_of.
func (s *scope) allowSymbolOf() {
	s.operations["symbol_of"] = operation{params: []valueType{typeText}, result: typeText, run: symbolOf}
}

// forbid removes an operation.
func (s *scope) forbid(name string) { delete(s.operations, name) }

// addVariable declares a variable, and assigns it the next free index in evaluation.vars.
func (s *scope) addVariable(name string, t valueType) {
	i := len(s.vars)
	s.vars[name] = expression{result: t, evaluate: func(e *evaluation) (value, error) { return e.vars[i], nil }}
}

// compile parses and type-checks an expression.
func (s *scope) compile(x *expression, want valueType) error {
	n, err := parseExpr(x.source)
	if err != nil {
		return err
	}
	x.tree, s.inGuard = n, x.isGuard
	compiled, err := s.compileNode(n)
	if err == nil && !want.accepts(compiled.result) {
		err = fmt.Errorf("%s is required, not %s", want, compiled.result)
	}
	if err != nil {
		return fmt.Errorf("%w in %q", err, x.source)
	}
	x.result, x.evaluate = compiled.result, compiled.evaluate
	return nil
}

func (s *scope) compileNode(n exprNode) (expression, error) {
	if n.isString {
		literal := textValue(n.text)
		return expression{result: typeText, evaluate: func(*evaluation) (value, error) { return literal, nil }}, nil
	}
	if variable, ok := s.vars[n.name]; ok && !n.isCall {
		return variable, nil
	}
	args := make([]expression, len(n.args))
	for i := range n.args {
		var err error
		if args[i], err = s.compileNode(n.args[i]); err != nil {
			return expression{}, err
		}
	}
	if s.visit != nil {
		s.visit(n)
	}
	if s.isMetered {
		meter(n.name, args)
	}
	if n.isCall {
		switch n.name {
		case "cred":
			return s.compileCred(n)
		case "if":
			return compileIf(args)
		case "opt":
			return compileEmptyIfAbsent(args)
		}
	}
	op, ok := s.operations[n.name]
	if !ok || n.isCall == (op.params == nil) {
		return expression{}, fmt.Errorf("unknown operation or input %q", n.name)
	}
	compiled, err := op.compile(n, args)
	if s.inGuard && (n.name == "any" || n.name == "all") {
		compiled.evaluate = decideDespiteAbsence(args, n.name == "any")
	}
	return compiled, err
}

// compile type-checks a call of the operation.
func (op operation) compile(n exprNode, args []expression) (expression, error) {
	if len(args) != len(op.params) && !(op.variadic && len(args) > len(op.params)) {
		return expression{}, fmt.Errorf("%s requires %d arguments, not %d", n.name, len(op.params), len(args))
	}
	var literals []string
	for i, arg := range n.args {
		want := op.params[min(i, len(op.params)-1)]
		if want == typeLiteral && arg.isString {
			literals = append(literals, arg.text)
		} else if !want.accepts(args[i].result) {
			return expression{}, fmt.Errorf("argument %d of %s must be %s, not %s", i+1, n.name, want, args[i].result)
		}
	}
	if op.check != nil {
		if err := op.check(literals); err != nil {
			return expression{}, fmt.Errorf("%s: %w", n.name, err)
		}
	}
	run := op.run
	if op.bind != nil {
		var err error
		if run, err = op.bind(literals); err != nil {
			return expression{}, fmt.Errorf("%s: %w", n.name, err)
		}
		if len(literals) == len(args) {
			args = nil // run has them already
		}
	}
	if len(args) == 0 {
		return expression{result: op.result, evaluate: func(e *evaluation) (value, error) { return run(e, nil) }}, nil
	}
	return expression{result: op.result, evaluate: func(e *evaluation) (value, error) {
		first := len(e.arguments)
		if e.arguments == nil {
			e.arguments = make([]value, 0, 6) // enough for most expressions
		}
		defer func() { e.arguments = e.arguments[:first] }()
		for i := range args {
			v, err := args[i].evaluate(e)
			if err != nil {
				return value{}, err
			}
			e.arguments = append(e.arguments, v)
		}
		return run(e, e.arguments[first:])
	}}, nil
}

// compileCred compiles cred(name), which returns a field of the credential.
func (s *scope) compileCred(n exprNode) (expression, error) {
	if len(n.args) != 1 || !n.args[0].isString || s.secret == nil {
		return expression{}, fmt.Errorf("cred requires the name of a secret field, and cannot be used to read orders")
	}
	name := n.args[0].text
	t, isToken, err := s.secret(name)
	if err != nil {
		return expression{}, err
	}
	result := map[fieldType]valueType{fieldText: typeText, fieldBase64: typeBytes,
		fieldEd25519: typeEd25519, fieldEd25519Seed: typeEd25519, fieldEd25519Start: typeEd25519, fieldEd25519Base58: typeEd25519,
		fieldRSA: typeRSA, fieldP256: typeP256, fieldWallet: typeWallet}[t]
	return expression{result: result, evaluate: func(e *evaluation) (value, error) {
		if v := e.fields.get(name); e.fields.has(name) {
			return value{bytes: v.bytes, key: v.key}, nil
		}
		if isToken {
			return value{}, fmt.Errorf("%w: a login's token never leaves the cluster; send the request with a lease", ErrField)
		}
		return value{}, fmt.Errorf("%w: the credential has no field %s", ErrField, name)
	}}, nil
}

// compileIf compiles if(condition, then, else). Only the chosen branch is evaluated.
func compileIf(args []expression) (expression, error) {
	if len(args) != 3 || args[0].result != typeBool || args[1].result != args[2].result {
		return expression{}, fmt.Errorf("if requires a condition and two values of the same type")
	}
	return expression{result: args[1].result, evaluate: func(e *evaluation) (value, error) {
		chosen, err := args[0].evaluate(e)
		if err != nil {
			return value{}, err
		}
		if chosen.isTrue {
			return args[1].evaluate(e)
		}
		return args[2].evaluate(e)
	}}, nil
}

// compileEmptyIfAbsent compiles opt(value), which is empty if the request does not have the value.
func compileEmptyIfAbsent(args []expression) (expression, error) {
	if len(args) != 1 || !typeBytes.accepts(args[0].result) {
		return expression{}, fmt.Errorf("opt requires one argument, text or bytes")
	}
	return expression{result: args[0].result, evaluate: func(e *evaluation) (value, error) {
		v, err := args[0].evaluate(e)
		if errors.Is(err, errAbsent) {
			return value{}, nil
		}
		return v, err
	}}, nil
}

// Functions returns the signatures of the functions that expressions on requests and on answers can use, by name.
func Functions() (onRequests, onAnswers map[string]string) {
	signatures := func(ops map[string]operation) map[string]string {
		all := map[string]string{"if": "[a condition any value any value] -> that of the branches", "opt": "[bytes] -> that of the value"}
		for name, op := range ops {
			all[name] = fmt.Sprintf("%v%s -> %s", op.params, map[bool]string{true: "..."}[op.variadic], op.result)
		}
		return all
	}
	onRequests = signatures(newRequestScope(false).operations)
	onRequests["cred"], onRequests["symbol_of"] = "[a literal string] -> that of the field", "[text] -> text"
	return onRequests, signatures(newRowScope(false).operations)
}

// compileAll compiles expressions of one type that a profile can leave out.
func (s *scope) compileAll(want valueType, expressions ...*expression) error {
	var errs []error
	for _, x := range expressions {
		if x.source != "" {
			errs = append(errs, s.compile(x, want))
		}
	}
	return errors.Join(errs...)
}

type variable struct {
	Name string     `yaml:"name"`
	Is   expression `yaml:"is"`
}

// define compiles a variable, which later expressions can use.
func (s *scope) define(v *variable) error {
	_, isOperation := s.operations[v.Name]
	_, isVariable := s.vars[v.Name]
	if !fieldName.MatchString(v.Name) || isOperation || isVariable || v.Name == "signature" {
		return fmt.Errorf("let: the name %q is invalid or already used", v.Name)
	}
	if err := s.compile(&v.Is, typeAny); err != nil {
		return err
	}
	s.addVariable(v.Name, v.Is.result)
	return nil
}

// maxExprWork is how many bytes the expressions of a stored profile may process for one request.
const maxExprWork = 64 << 20

// meter counts the bytes that the arguments of an operation have. In a stored profile, variables and nested encodings could double a
// value again and again.
func meter(name string, args []expression) {
	for i := range args {
		evaluate, copies := args[i].evaluate, 1
		if name == "join" && i == 0 {
			copies = len(args)
		}
		args[i].evaluate = func(e *evaluation) (value, error) {
			v, err := evaluate(e)
			if e.work += 16 + copies*len(v.bytes); v.key != nil {
				e.work += maxExprWork / 32
			}
			if e.work > maxExprWork {
				return value{}, malformed("the profile's expressions process more than %d MiB for this request", maxExprWork>>20)
			}
			return v, err
		}
	}
}
