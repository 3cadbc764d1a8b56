package releasetest

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"
)

const (
	manifests = source + "/deploy/kubernetes/warder.yaml"
	// kubernetes is the module that contains the OpenAPI schema. Nothing of it is compiled.
	kubernetes = "k8s.io/kubernetes@v1.34.4"
)

type object = map[string]any

func TestManifestsMatchTheKubernetesSchema(t *testing.T) {
	schemas, text := kubernetesSchemas(t), readFile(t, manifests)
	must(t, validate(schemas, parseManifests(t, text)))

	for right, wrong := range map[string]string{
		"readOnlyRootFilesystem": "readOnlyRootFileSystem", // an unknown field
		"replicas: 3":            "replicas: three",        // a wrong type
		", containerPort: 8443":  "",                       // a missing field
		"policy/v1":              "policy/v1beta1",         // an API that no longer exists
	} {
		if validate(schemas, parseManifests(t, strings.Replace(text, right, wrong, 1))) == nil {
			t.Errorf("the validator accepts %q instead of %q", wrong, right)
		}
	}
}

func TestWorkloadManifestsAreValidAndNeedNoSecret(t *testing.T) {
	schemas := kubernetesSchemas(t)
	for _, name := range []string{"agent-sidecar.yaml", "agent-init.yaml"} {
		objects := parseManifests(t, readFile(t, source+"/deploy/kubernetes/"+name))
		must(t, validate(schemas, objects))
		if strings.Contains(strings.ToLower(fmt.Sprint(objects)), "secret") {
			t.Errorf("%s uses a Secret", name)
		}
	}
}

// kubernetesSchemas loads the schema of the Kubernetes API. It adds two rules that the API server applies but does not publish: unknown
// fields are errors, and an IntOrString may be an integer.
func kubernetesSchemas(t *testing.T) *jsonschema.Compiler {
	t.Helper()
	definitions := parseJSON[object](t, readFile(t, moduleDir(t, kubernetes)+"/api/openapi-spec/swagger.json"))["definitions"].(object)
	for _, value := range definitions {
		definition := value.(object)
		if definition["properties"] != nil {
			definition["additionalProperties"] = false
		}
		if definition["format"] == "int-or-string" {
			definition["type"] = []any{"integer", "string"}
		}
	}
	schemas := jsonschema.NewCompiler()
	schemas.DefaultDraft(jsonschema.Draft4)
	must(t, schemas.AddResource("kubernetes.json", object{"definitions": definitions}))
	return schemas
}

func validate(schemas *jsonschema.Compiler, objects map[string]object) error {
	for name, o := range objects {
		group, version := path.Split(o["apiVersion"].(string))
		if group == "" {
			group = "core"
		}
		schema, err := schemas.Compile(fmt.Sprintf("kubernetes.json#/definitions/io.k8s.api.%s.%s.%s", path.Clean(group), version, o["kind"]))
		if err == nil {
			err = schema.Validate(o)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// parseManifests returns the objects by kind and name, such as "StatefulSet/warder".
func parseManifests(t *testing.T, text string) map[string]object {
	t.Helper()
	objects := map[string]object{}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var o object
		err := decoder.Decode(&o)
		if errors.Is(err, io.EOF) {
			return objects
		}
		must(t, err)
		objects[fmt.Sprintf("%s/%s", o["kind"], o["metadata"].(object)["name"])] = o
	}
}
