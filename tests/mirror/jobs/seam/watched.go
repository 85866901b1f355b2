// ../../job.py copies this file into the package, whose callbacks no application can replace.

package rollcall

import "context"

// A Watcher decides whether to run a callback, and which error it has. The key is the person's external ID.
type Watcher func(callback, login, key string, call func() error) error

// Watched returns a mirror that runs each callback through the watcher, and repeats no skipped rename.
func Watched(m LoginsMirror, watch Watcher) LoginsMirror {
	m.callbacks = watched{m.callbacks, watch}
	return m
}

type watched struct {
	callbacks
	watch Watcher
}

func (w watched) list(ctx context.Context, m Mirror, org string) (members map[string]membership, err error) {
	err = w.watch("list", "", "", func() (err error) {
		members, err = w.callbacks.list(ctx, m, org)
		return err
	})
	return members, err
}

func (w watched) create(ctx context.Context, tx Querier, org string, person Person, verified domains) (id string, err error) {
	err = w.watch("create", "", person.Key, func() (err error) {
		id, err = w.callbacks.create(ctx, tx, org, person, verified)
		return err
	})
	return id, err
}

func (w watched) changed(ctx context.Context, tx Querier, org, id string, person *Person, verified domains) error {
	key := ""
	if person != nil {
		key = person.Key
	}
	return w.watch("changed", id, key, func() error { return w.callbacks.changed(ctx, tx, org, id, person, verified) })
}

func (watched) repeatRename(context.Context, Querier, string, string, Person, domains) error {
	return errDeclined
}
