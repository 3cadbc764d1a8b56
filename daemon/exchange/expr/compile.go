// Package expr is the expression language of profiles; docs/reference/profiles.md lists its functions. A [Scope] compiles an
// [Expression] once. The expression then reads an [Evaluation], or a [Row] of an answer.
package expr

import (
	"crypto"
	"errors"
	"fmt"
	"time"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Type is the type of an expression's value.
type Type uint8

const (
	Text Type = iota + 1
	Bytes
	Bool
	typeLiteral // a string in the profile, which is checked when the profile is loaded
	typeEd25519
	typeRSA
	typeP256
	typeSigner // an Ed25519 or P-256 key
	typeAny
	typeWallet // a secp256k1 key
)

func (t Type) String() string {
	return [...]string{"no value", "text", "bytes", "a condition", "a literal string", "an Ed25519 key", "an RSA key", "a P-256 key", "an Ed25519 or P-256 key", "any value", "a wallet's key"}[t]
}

// accepts reports whether a value of type v can be used where t is required.
func (t Type) accepts(v Type) bool {
	switch t {
	case Bytes:
		return v == Text || v == Bytes
	case typeSigner:
		return v == typeEd25519 || v == typeP256
	case typeAny:
		return true
	}
	return t == v
}

// Value is the value of an expression: text or bytes, a condition, or a key.
type Value struct {
	Bytes  []byte
	IsTrue bool
	key    crypto.Signer
}

func textValue(s string) Value { return Value{Bytes: []byte(s)} }

func boolValue(isTrue bool) Value { return Value{IsTrue: isTrue} }

// Evaluation is what expressions read while one request is signed, while orders are read from it, or while an answer is read.
type Evaluation struct {
	Request  *wire.Parsed
	Order    *wire.Object        // the order that is being read; nil while signing
	Row      Row                 // the part of a broker's answer that is being read
	Fields   *secretfield.Fields // the credential; nil while an order is read
	Now      time.Time
	TimeUnit string           // of the broker's timestamps
	Seen     wire.HostAndPath // what expressions see instead of the request's host and path; can be zero
	// Stripped holds the caller's own key and signature, which were removed from the request before signing.
	Stripped []StrippedValue
	Vars     []Value // in the order of their definitions
	// CallerSignature is the signature that the caller made with a lease. It is set only while a lease is verified.
	CallerSignature []byte
	// Symbols finds the symbol for an ID in an order. If it is nil, an expression that needs it sets LacksSymbols.
	Symbols      trade.SymbolLookup
	LacksSymbols bool

	work      int     // see meter
	arguments []Value // a stack with the arguments of the running operations
}

type StrippedValue struct {
	From wire.Place
	Text string
}

// Expression is an expression in a profile. It is compiled when the profile is loaded.
type Expression struct {
	Source   string                           `yaml:"-"`
	Tree     Node                             `yaml:"-"`
	IsGuard  bool                             `yaml:"-"` // see absence.go
	Result   Type                             `yaml:"-"`
	Evaluate func(*Evaluation) (Value, error) `yaml:"-"` // nil if the profile does not have this expression
}

// UnmarshalText stores an expression of a profile. It is compiled later, because it can refer to other parts of the profile.
func (x *Expression) UnmarshalText(text []byte) error {
	x.Source = string(text)
	return nil
}

// operation is a function or an input that expressions can use.
type operation struct {
	params   []Type // nil for an input, which is written without parentheses
	variadic bool   // the last parameter can be repeated
	result   Type
	check    func(literals []string) error // checks the literal arguments when the profile is loaded; can be nil
	run      operationFunc
	// bind builds the run function from the literal arguments when the profile is loaded. An operation that sets bind needs neither check nor run.
	bind func(literals []string) (operationFunc, error)
}

type operationFunc func(e *Evaluation, args []Value) (Value, error)

// Scope contains the names that an expression can use.
type Scope struct {
	// Secret returns the type of a credential's field, and whether it is a login's token. Without it, expressions cannot read the credential.
	Secret func(name string) (t secretfield.Type, isToken bool, err error)
	// Visit, if set, is called for each name and call in an expression.
	Visit func(Node)

	operations map[string]operation
	vars       map[string]Expression
	isMetered  bool
	inGuard    bool
}

// NewRequestScope returns the scope of expressions that read requests. isMetered bounds their work, which a stored profile needs.
func NewRequestScope(isMetered bool) *Scope {
	s := &Scope{operations: operations(), vars: map[string]Expression{}, isMetered: isMetered}
	addInputOperations(s.operations)
	addKeyOperations(s.operations)
	return s
}

// AllowSymbolOf adds the operation symbol_of.
func (s *Scope) AllowSymbolOf() {
	s.operations["symbol_of"] = operation{params: []Type{Text}, result: Text, run: symbolOf}
}

// Forbid removes an operation.
func (s *Scope) Forbid(name string) { delete(s.operations, name) }

// AddVariable declares a variable, and assigns it the next free index in Evaluation.Vars.
func (s *Scope) AddVariable(name string, t Type) {
	i := len(s.vars)
	s.vars[name] = Expression{Result: t, Evaluate: func(e *Evaluation) (Value, error) { return e.Vars[i], nil }}
}

// Compile parses and type-checks an expression.
func (s *Scope) Compile(x *Expression, want Type) error {
	n, err := parseExpr(x.Source)
	if err != nil {
		return err
	}
	x.Tree, s.inGuard = n, x.IsGuard
	compiled, err := s.compileNode(n)
	if err == nil && !want.accepts(compiled.Result) {
		err = fmt.Errorf("%s is required, not %s", want, compiled.Result)
	}
	if err != nil {
		return fmt.Errorf("%w in %q", err, x.Source)
	}
	x.Result, x.Evaluate = compiled.Result, compiled.Evaluate
	return nil
}

func (s *Scope) compileNode(n Node) (Expression, error) {
	if n.IsString {
		literal := textValue(n.Text)
		return Expression{Result: Text, Evaluate: func(*Evaluation) (Value, error) { return literal, nil }}, nil
	}
	if variable, ok := s.vars[n.Name]; ok && !n.isCall {
		return variable, nil
	}
	args := make([]Expression, len(n.Args))
	for i := range n.Args {
		var err error
		if args[i], err = s.compileNode(n.Args[i]); err != nil {
			return Expression{}, err
		}
	}
	if s.Visit != nil {
		s.Visit(n)
	}
	if s.isMetered {
		meter(n.Name, args)
	}
	if n.isCall {
		switch n.Name {
		case "cred":
			return s.compileCred(n)
		case "if":
			return compileIf(args)
		case "opt":
			return compileEmptyIfAbsent(args)
		}
	}
	op, ok := s.operations[n.Name]
	if !ok || n.isCall == (op.params == nil) {
		return Expression{}, fmt.Errorf("unknown operation or input %q", n.Name)
	}
	compiled, err := op.compile(n, args)
	if s.inGuard && (n.Name == "any" || n.Name == "all") {
		compiled.Evaluate = decideDespiteAbsence(args, n.Name == "any")
	}
	return compiled, err
}

// compile type-checks a call of the operation.
func (op operation) compile(n Node, args []Expression) (Expression, error) {
	if len(args) != len(op.params) && !(op.variadic && len(args) > len(op.params)) {
		return Expression{}, fmt.Errorf("%s requires %d arguments, not %d", n.Name, len(op.params), len(args))
	}
	var literals []string
	for i, arg := range n.Args {
		want := op.params[min(i, len(op.params)-1)]
		if want == typeLiteral && arg.IsString {
			literals = append(literals, arg.Text)
		} else if !want.accepts(args[i].Result) {
			return Expression{}, fmt.Errorf("argument %d of %s must be %s, not %s", i+1, n.Name, want, args[i].Result)
		}
	}
	if op.check != nil {
		if err := op.check(literals); err != nil {
			return Expression{}, fmt.Errorf("%s: %w", n.Name, err)
		}
	}
	run := op.run
	if op.bind != nil {
		var err error
		if run, err = op.bind(literals); err != nil {
			return Expression{}, fmt.Errorf("%s: %w", n.Name, err)
		}
		if len(literals) == len(args) {
			args = nil // run has them already
		}
	}
	if len(args) == 0 {
		return Expression{Result: op.result, Evaluate: func(e *Evaluation) (Value, error) { return run(e, nil) }}, nil
	}
	return Expression{Result: op.result, Evaluate: func(e *Evaluation) (Value, error) {
		first := len(e.arguments)
		if e.arguments == nil {
			e.arguments = make([]Value, 0, 6) // enough for most expressions
		}
		defer func() { e.arguments = e.arguments[:first] }()
		for i := range args {
			v, err := args[i].Evaluate(e)
			if err != nil {
				return Value{}, err
			}
			e.arguments = append(e.arguments, v)
		}
		return run(e, e.arguments[first:])
	}}, nil
}

// compileCred compiles cred(name), which returns a field of the credential.
func (s *Scope) compileCred(n Node) (Expression, error) {
	if len(n.Args) != 1 || !n.Args[0].IsString || s.Secret == nil {
		return Expression{}, fmt.Errorf("cred requires the name of a secret field, and cannot be used to read orders")
	}
	name := n.Args[0].Text
	t, isToken, err := s.Secret(name)
	if err != nil {
		return Expression{}, err
	}
	result := map[secretfield.Type]Type{secretfield.Text: Text, secretfield.Base64: Bytes,
		secretfield.Ed25519: typeEd25519, secretfield.Ed25519Seed: typeEd25519, secretfield.Ed25519Start: typeEd25519, secretfield.Ed25519Base58: typeEd25519,
		secretfield.RSA: typeRSA, secretfield.P256: typeP256, secretfield.Wallet: typeWallet}[t]
	return Expression{Result: result, Evaluate: func(e *Evaluation) (Value, error) {
		if v := e.Fields.Get(name); e.Fields.Has(name) {
			return Value{Bytes: v.Bytes, key: v.Key}, nil
		}
		if isToken {
			return Value{}, fmt.Errorf("%w: a login's token never leaves the cluster; send the request with a lease", secretfield.ErrInvalid)
		}
		return Value{}, fmt.Errorf("%w: the credential has no field %s", secretfield.ErrInvalid, name)
	}}, nil
}

// compileIf compiles if(condition, then, else). Only the chosen branch is evaluated.
func compileIf(args []Expression) (Expression, error) {
	if len(args) != 3 || args[0].Result != Bool || args[1].Result != args[2].Result {
		return Expression{}, fmt.Errorf("if requires a condition and two values of the same type")
	}
	return Expression{Result: args[1].Result, Evaluate: func(e *Evaluation) (Value, error) {
		chosen, err := args[0].Evaluate(e)
		if err != nil {
			return Value{}, err
		}
		if chosen.IsTrue {
			return args[1].Evaluate(e)
		}
		return args[2].Evaluate(e)
	}}, nil
}

// compileEmptyIfAbsent compiles opt(value), which is empty if the request does not have the value.
func compileEmptyIfAbsent(args []Expression) (Expression, error) {
	if len(args) != 1 || !Bytes.accepts(args[0].Result) {
		return Expression{}, fmt.Errorf("opt requires one argument, text or bytes")
	}
	return Expression{Result: args[0].Result, Evaluate: func(e *Evaluation) (Value, error) {
		v, err := args[0].Evaluate(e)
		if errors.Is(err, wire.ErrAbsent) {
			return Value{}, nil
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
	onRequests = signatures(NewRequestScope(false).operations)
	onRequests["cred"], onRequests["symbol_of"] = "[a literal string] -> that of the field", "[text] -> text"
	return onRequests, signatures(NewRowScope(false).operations)
}

// CompileAll compiles expressions of one type that a profile can leave out.
func (s *Scope) CompileAll(want Type, expressions ...*Expression) error {
	var errs []error
	for _, x := range expressions {
		if x.Source != "" {
			errs = append(errs, s.Compile(x, want))
		}
	}
	return errors.Join(errs...)
}

type Variable struct {
	Name string     `yaml:"name"`
	Is   Expression `yaml:"is"`
}

// Define compiles a variable, which later expressions can use.
func (s *Scope) Define(v *Variable) error {
	_, isOperation := s.operations[v.Name]
	_, isVariable := s.vars[v.Name]
	if !syntax.FieldName().MatchString(v.Name) || isOperation || isVariable || v.Name == "signature" {
		return fmt.Errorf("let: the name %q is invalid or already used", v.Name)
	}
	if err := s.Compile(&v.Is, typeAny); err != nil {
		return err
	}
	s.AddVariable(v.Name, v.Is.Result)
	return nil
}

// maxExprWork is how many bytes the expressions of a stored profile may process for one request.
const maxExprWork = 64 << 20

// meter counts the bytes that the arguments of an operation have. In a stored profile, variables and nested encodings could double a
// value again and again.
func meter(name string, args []Expression) {
	for i := range args {
		evaluate, copies := args[i].Evaluate, 1
		if name == "join" && i == 0 {
			copies = len(args)
		}
		args[i].Evaluate = func(e *Evaluation) (Value, error) {
			v, err := evaluate(e)
			if e.work += 16 + copies*len(v.Bytes); v.key != nil {
				e.work += maxExprWork / 32
			}
			if e.work > maxExprWork {
				return Value{}, wire.Malformedf("the profile's expressions process more than %d MiB for this request", maxExprWork>>20)
			}
			return v, err
		}
	}
}
