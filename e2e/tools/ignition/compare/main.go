// Tells tests what Butane makes of a document, and what an Ignition config means to Ignition. It reads one question per
// line and writes one answer per line, both in JSON.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"strings"

	butane "github.com/coreos/butane/config"
	"github.com/coreos/butane/config/common"
	ignition "github.com/coreos/ignition/v2/config"
	latest "github.com/coreos/ignition/v2/config/v3_6_experimental"
	"github.com/coreos/ignition/v2/config/v3_6_experimental/types"
	"github.com/vincent-petithory/dataurl"
)

// Either Butane or Ignition is set.
type question struct {
	Butane   string
	Ignition string
	// Merge the configs that the config contains, as Ignition does on a host.
	Merge bool
}

type answer struct {
	// The Ignition config as it was given or as Butane wrote it.
	Text string `json:"text"`
	// The config in Ignition's newest version, with the content of each data URL in place of the URL.
	Meaning any `json:"meaning"`
	// The warnings and errors of Ignition, or the errors of Butane.
	Report string `json:"report"`
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var q question
		if err := in.Decode(&q); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		var a answer
		if err := a.find(q); err != nil {
			a.Report += err.Error()
		}
		if err := out.Encode(a); err != nil {
			log.Fatal(err)
		}
	}
}

func (a *answer) find(q question) error {
	a.Text = q.Ignition
	if q.Butane != "" {
		options := common.TranslateBytesOptions{Raw: true}
		options.NoResourceAutoCompression = true
		text, report, err := butane.TranslateBytes([]byte(q.Butane), options)
		if err != nil {
			a.Report = report.String()
			return err
		}
		a.Text = string(text)
	}
	config, err := a.parse([]byte(a.Text), q.Merge)
	if err != nil {
		return err
	}
	text, err := json.Marshal(config)
	if err != nil {
		return err
	}
	err = json.Unmarshal(text, &a.Meaning)
	decodeURLs(a.Meaning)
	return err
}

func (a *answer) parse(text []byte, merge bool) (types.Config, error) {
	config, report, err := ignition.Parse(text)
	a.Report += report.String()
	if err != nil || !merge {
		return config, err
	}
	children := config.Ignition.Config.Merge
	config.Ignition.Config.Merge = nil
	for _, child := range children {
		url, err := dataurl.DecodeString(*child.Source)
		if err != nil {
			return config, err
		}
		parsed, err := a.parse(url.Data, false)
		if err != nil {
			return config, err
		}
		config = latest.Merge(config, parsed)
	}
	// Two valid configs can contradict each other.
	if text, err = json.Marshal(config); err != nil {
		return config, err
	}
	return a.parse(text, false)
}

// The same bytes can be written as different data URLs.
func decodeURLs(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			decodeURLs(item)
		}
	case map[string]any:
		if source, _ := value["source"].(string); strings.HasPrefix(source, "data:") {
			if url, err := dataurl.DecodeString(source); err == nil {
				delete(value, "source")
				value["content"] = string(url.Data)
			}
		}
		for _, field := range value {
			decodeURLs(field)
		}
	}
}
