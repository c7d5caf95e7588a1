package api

import (
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"ticketrush/stockd/internal/rest"
)

// typeScriptContract returns the variant of Contract for openapi-typescript, and its ETag. With its default options,
// that generator makes a field with a default required, and merges the formats of a response into a union with string.
var typeScriptContract = sync.OnceValues(func() ([]byte, string) {
	var root yaml.Node
	if err := yaml.Unmarshal(Contract, &root); err != nil {
		panic(err) // the document is embedded, and tests parse it
	}
	adaptToTypeScript(&root, "", "")
	document, err := yaml.Marshal(&root)
	if err != nil {
		panic(err)
	}
	return document, rest.EntityTag(document)
})

// adaptToTypeScript rewrites a node and its descendants. key is the node's key, and parent that of its parent.
func adaptToTypeScript(node *yaml.Node, parent, key string) {
	if node.Kind != yaml.MappingNode {
		for _, child := range node.Content {
			adaptToTypeScript(child, key, "")
		}
		return
	}
	if i := indexOfKey(node, "default"); i >= 0 && parent == "properties" {
		describeDefault(node, i)
	}
	if i := indexOfKey(node, "application/json"); i >= 0 && key == "content" && strings.HasPrefix(parent, "2") {
		node.Content = node.Content[i : i+2]
	}
	for entry := range slices.Chunk(node.Content, 2) {
		adaptToTypeScript(entry[1], key, entry[0].Value)
	}
}

// describeDefault moves a schema's default, whose key is at index i, to the end of its description.
func describeDefault(schema *yaml.Node, i int) {
	text := "Default: " + schema.Content[i+1].Value + "."
	if j := indexOfKey(schema, "description"); j >= 0 {
		schema.Content[j+1].Value += " " + text
		schema.Content = slices.Delete(schema.Content, i, i+2)
		return
	}
	schema.Content[i].SetString("description")
	schema.Content[i+1].SetString(text)
}

// indexOfKey returns the index of a key in a mapping's content, or -1. The value follows the key.
func indexOfKey(mapping *yaml.Node, key string) int {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}
