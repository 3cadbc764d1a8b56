package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file is a complete feature: notes, which are named records that expire. It uses only what every feature can use.

const notePrefix, noteLifetime = "note", 24 * time.Hour

var (
	errNoNote = problem.Public(problem.NotFound, "no such note", problem.Hint("write it first"))

	noteWrite = policy.Declare(policy.ActionSpec{
		Name: "note.write", Resources: []policy.ResourceType{"Note"}, Principals: []identity.Kind{identity.Operator, identity.Workload},
		Doc: "write or delete a note",
	})
)

type note struct {
	Name    string    `json:"name"`
	Expires time.Time `json:"expires"`
}

func notesFeature() daemon.Feature {
	return daemon.Feature{Name: "notes", New: noteParts, Keys: inventory.None, Restore: []backup.RevocationFinder{findDeletedNotes}}
}

func noteParts(n *feature.Node) feature.Parts {
	s := &notes{n.DB, n.Clock}
	row := access.Operation{
		Action: noteWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName("Note"),
		Judge: access.Neutral, JudgedFields: 4,
	}
	return feature.Parts{
		Name:     "notes",
		Services: []*rpc.Service{rpc.NewService(registerNoteService, s, rpc.Rows{"WriteNote": row, "DeleteNote": row})},
		Jobs:     []feature.Job{{Every: time.Hour, When: n.Leads, Run: s.deleteExpired}},
		Metrics:  []prometheus.Collector{feature.Gauge("warder_notes", "Stored notes.", func() float64 { return float64(s.count()) })},
		Attention: attention.Sources{{For: attention.Status, Find: func(context.Context) ([]attention.Condition, error) {
			return []attention.Condition{{Problem: fmt.Sprintf("there are %d notes", s.count()), Remedy: "read them"}}, nil
		}}},
	}
}

// findDeletedNotes reports the notes that a restore would bring back.
func findDeletedNotes(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(notePrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[note](item.Value)
		if err == nil && laterValue == nil {
			report("note "+before.Name, "was deleted")
		}
		return err
	})
}

type notes struct {
	db    *kv.DB
	clock func() time.Time
}

func noteName(ctx context.Context) string {
	resource := rpc.AuthorizedResource(ctx)
	return resource.Namespace.String() + "/" + resource.Name.String()
}

func (s *notes) WriteNote(ctx context.Context, _ *noteRequest) (*noteResponse, error) {
	return &noteResponse{}, s.db.Update(ctx, func(tx *kv.Tx) error {
		return kvjson.Put(tx, kv.K(notePrefix, noteName(ctx)), note{Name: noteName(ctx), Expires: s.clock().Add(noteLifetime)})
	})
}

func (s *notes) DeleteNote(ctx context.Context, _ *noteRequest) (*noteResponse, error) {
	return &noteResponse{}, s.db.Update(ctx, func(tx *kv.Tx) error {
		key := kv.K(notePrefix, noteName(ctx))
		if _, err := kvjson.Get[note](tx, key); errors.Is(err, kv.ErrNotFound) {
			return fmt.Errorf("%w: %s", errNoNote, noteName(ctx))
		} else if err != nil {
			return err
		}
		tx.Delete(key)
		return nil
	})
}

func (s *notes) deleteExpired(ctx context.Context) error {
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		all, err := kvjson.List[note](tx, kv.K(notePrefix))
		for _, one := range all {
			if s.clock().After(one.Expires) {
				tx.Delete(kv.K(notePrefix, one.Name))
			}
		}
		return err
	})
}

// count returns -1 if the node cannot read the notes.
func (s *notes) count() int {
	var all []note
	if s.db.View(context.Background(), func(tx *kv.Tx) (err error) { all, err = kvjson.List[note](tx, kv.K(notePrefix)); return err }) != nil {
		return -1
	}
	return len(all)
}

// The rest stands for the code that buf generates from a real feature's .proto file. It borrows two messages.

type (
	noteRequest  = warderv1.DeletePolicyRequest // has a namespace and a name
	noteResponse = warderv1.DeletePolicyResponse
)

var noteServicePath = func() string {
	var file descriptorpb.FileDescriptorProto
	err := prototext.Unmarshal([]byte(`name: "notes.proto" package: "notes.v1" dependency: "warder/v1/policy.proto" service { name: "NoteService"
		method { name: "WriteNote" input_type: ".warder.v1.DeletePolicyRequest" output_type: ".warder.v1.DeletePolicyResponse" }
		method { name: "DeleteNote" input_type: ".warder.v1.DeletePolicyRequest" output_type: ".warder.v1.DeletePolicyResponse" } }`), &file)
	if err != nil {
		panic(err)
	}
	descriptor, err := protodesc.NewFile(&file, protoregistry.GlobalFiles)
	if err == nil {
		err = protoregistry.GlobalFiles.RegisterFile(descriptor)
	}
	if err != nil {
		panic(err)
	}
	return "/notes.v1.NoteService/"
}()

func registerNoteService(rpcs *connect.Server, s *notes) {
	methods := map[string]func(context.Context, *noteRequest) (*noteResponse, error){"WriteNote": s.WriteNote, "DeleteNote": s.DeleteNote}
	for name, method := range methods {
		handle := func(ctx context.Context, _ connect.Spec, stream connect.ServerStream) error {
			request := &noteRequest{}
			if err := stream.Receive(request); err != nil {
				return err
			}
			response, err := method(ctx, request)
			if err != nil {
				return err
			}
			return stream.Send(response)
		}
		rpcs.Register(connect.Method{Spec: connect.Spec{Procedure: noteServicePath + name}, Handler: handle})
	}
}

type noteServiceClient func(ctx context.Context, method string, request *noteRequest) error

func newNoteServiceClient(rpcs *connect.Client) noteServiceClient {
	return func(ctx context.Context, method string, request *noteRequest) error {
		return rpcs.CallUnary(ctx, connect.Spec{Procedure: noteServicePath + method}, request, &noteResponse{})
	}
}
