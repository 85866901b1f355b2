package rollcall

import (
	"cmp"
	"maps"
	"slices"
)

const (
	maxListed = 100 // The most people that Rollcall accepts in a report.

	reasonStillMember Reason = "still_member"
	reasonPending     Reason = "pending"
)

// Rule 16: a roll lists the people whose access is not what the provider wants. It has ids, and no names.
type roll struct {
	People []rollEntry
	Totals map[Reason]int // Counts everybody, also those whom People omits.
}

type rollEntry struct {
	User   string `json:"user"`
	Reason Reason `json:"reason"`
}

// outsidersOf lists the waiting people, and then the pending ones.
func outsidersOf(status Status) roll {
	waiting, pending := map[string]Reason{}, map[string]Reason{}
	for _, person := range status.Waiting {
		waiting[person.ID] = person.Reason
	}
	for _, person := range status.Pending {
		if !has(waiting, person.ID) {
			pending[person.ID] = reasonPending
		}
	}
	outsiders := roll{People: slices.Concat(entriesOf(waiting), entriesOf(pending)), Totals: map[Reason]int{}}
	for _, entry := range outsiders.People {
		outsiders.Totals[entry.Reason]++
	}
	return outsiders
}

// stillMembers lists the leavers who still have these logins. A login counts as the deactivated user of its link, or
// else as the only one who has its email. Any other login is only counted.
func (f facts) stillMembers(logins []string) roll {
	inactive, byEmail := map[string]bool{}, map[string][]string{}
	for _, user := range f.Leavers {
		if user.Inactive {
			inactive[user.ID] = true
			byEmail[user.Email] = append(byEmail[user.Email], user.ID)
		}
	}
	delete(byEmail, "")
	found := map[string]Reason{}
	for _, login := range logins {
		if id := f.Links[login].ID; inactive[id] {
			found[id] = reasonStillMember
		} else if ids := byEmail[f.Members[login].address()]; len(ids) == 1 {
			found[ids[0]] = reasonStillMember
		}
	}
	return roll{People: entriesOf(found), Totals: map[Reason]int{reasonStillMember: len(logins)}}
}

// withLeavers replaces the leavers. They come first, so that the limit drops other people.
func (r roll) withLeavers(leavers roll) roll {
	others := slices.DeleteFunc(slices.Clone(r.People), func(one rollEntry) bool { return one.Reason == reasonStillMember })
	people := append(append([]rollEntry{}, leavers.People...), others...)
	totals := map[Reason]int{}
	maps.Copy(totals, r.Totals)
	maps.Copy(totals, leavers.Totals)
	maps.DeleteFunc(totals, func(_ Reason, count int) bool { return count == 0 })
	return roll{People: people[:min(len(people), maxListed)], Totals: totals}
}

func (r roll) equals(other roll) bool {
	return slices.Equal(r.People, other.People) && maps.Equal(r.Totals, other.Totals)
}

// entriesOf sorts by id, so that an unchanged list is recognized.
func entriesOf(reasons map[string]Reason) []rollEntry {
	byID := func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }
	var entries []rollEntry
	for _, id := range slices.SortedFunc(maps.Keys(reasons), byID) {
		entries = append(entries, rollEntry{id, reasons[id]})
	}
	return entries
}
