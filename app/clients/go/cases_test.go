package rollcall

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"
)

type shortStep struct {
	Action action
	Login  string
	Link   link
	Email  string
	Tie    tie
}

// A shortPlan is a plan in the format of the field "expect" in cases.json.
type shortPlan struct {
	Steps     []shortStep
	Waiting   []string
	Announce  []string
	Unmanaged []string
	Differing map[string]string
}

func shorten(p plan) shortPlan {
	short := shortPlan{Announce: p.announce, Unmanaged: p.unmanaged, Differing: p.differing}
	for _, s := range p.steps {
		email := ""
		if s.person != nil {
			email = s.person.Email
		}
		short.Steps = append(short.Steps, shortStep{s.action, s.login, s.link, email, s.tie})
	}
	for _, person := range p.waiting {
		short.Waiting = append(short.Waiting, person.ID)
	}
	return short
}

func TestCases(t *testing.T) {
	text, err := os.ReadFile("../mirror/cases.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Name        string
		Facts       facts
		Expect      shortPlan
		Outdated    []string
		LackingKeys []string `json:"lacking_keys"`
	}
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	passed := 0
	for _, one := range cases {
		// Compare as text, so that a nil list equals an empty one.
		got := fmt.Sprintf("%q", shorten(decide(one.Facts)))
		if want := fmt.Sprintf("%q", one.Expect); got != want {
			t.Errorf("%s: got %s, want %s", one.Name, got, want)
			continue
		}
		ids := outdated(one.Facts, decide(one.Facts))
		if one.Outdated != nil && fmt.Sprint(ids) != fmt.Sprint(one.Outdated) {
			t.Errorf("%s: outdated are %q, want %q", one.Name, ids, one.Outdated)
			continue
		}
		var lacking []string
		for _, user := range one.Facts.leaversLackingKeys() {
			lacking = append(lacking, user.ID)
		}
		if one.LackingKeys != nil && !slices.Equal(lacking, one.LackingKeys) {
			t.Errorf("%s: lacking keys are %q, want %q", one.Name, lacking, one.LackingKeys)
			continue
		}
		passed++
	}
	t.Logf("%d of %d cases agree", passed, len(cases))
}
