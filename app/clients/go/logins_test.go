// These tests cover what the cases in ../logins.json cannot express, such as the mistakes that only Go permits.

package rollcall

import (
	"context"
	"database/sql"
	"strings"
	"testing"
	"time"
)

type plainStore struct{ LoginStore }

type storeWithWrongHasSeat struct{ LoginStore }

func (storeWithWrongHasSeat) HasSeat(string) bool { return false }

type storeWithWrongSynced struct{ LoginStore }

func (storeWithWrongSynced) Synced(context.Context, Querier, string, string, Person) error {
	return nil
}

type storeWithPointerReceiver struct{ LoginStore }

func (*storeWithPointerReceiver) SetName(context.Context, Querier, string, string, string) error {
	return nil
}

func mirrorWith(store LoginStore) (LoginsMirror, error) {
	return NewLoginsMirror(Mirror{DB: new(sql.DB)}, LoginOptions{Logins: store, Roles: []string{"member"}})
}

func requireError(t *testing.T, err error, word string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), word) {
		t.Errorf("the error %v does not name %s", err, word)
	}
}

func TestAnOptionalMethodThatWouldBeIgnoredIsNamed(t *testing.T) {
	for name, store := range map[string]LoginStore{
		"HasSeat": storeWithWrongHasSeat{},
		"SetName": storeWithPointerReceiver{},
		"Synced":  &storeWithWrongSynced{},
	} {
		_, err := mirrorWith(store)
		requireError(t, err, name)
	}
	if _, err := mirrorWith(&storeWithPointerReceiver{}); err != nil {
		t.Error(err)
	}
}

func TestAMissingStoreIsNamed(t *testing.T) {
	_, err := mirrorWith(nil)
	requireError(t, err, "Logins")
}

func TestAnInvitationNeedsAnExpiry(t *testing.T) {
	mirror, _ := mirrorWith(plainStore{})
	_, err := mirror.Accept(context.Background(), "maple", Invitation{Email: "ann@maple.example"})
	requireError(t, err, "Expires")
}

func TestAnEmailThatIsNotUTF8IsRefused(t *testing.T) {
	mirror, _ := mirrorWith(plainStore{})
	invitation := Invitation{Email: "ren\xe9@maple.example", Expires: time.Now().Add(time.Hour)}
	result, err := mirror.Accept(context.Background(), "maple", invitation)
	if err != nil || result != (Acceptance{Refusal: RefusalSpelling}) {
		t.Errorf("result %+v, error %v", result, err)
	}
}

func TestCheckLoginsNamesAMissingArgument(t *testing.T) {
	ctx := context.Background()
	mirror, _ := mirrorWith(plainStore{})
	requireError(t, CheckLogins(ctx, LoginsMirror{}, CheckOptions{}), "NewLoginsMirror")
	requireError(t, CheckLogins(ctx, mirror, CheckOptions{Customers: [2]string{"oak", "oak"}}), "Customers")
	requireError(t, CheckLogins(ctx, mirror, CheckOptions{Customers: [2]string{"maple", "oak"}}), "SignUp")
}

type storeWithNames struct {
	LoginStore
	name string
}

func (s *storeWithNames) Login(_ context.Context, _ Querier, org, id string) (*LoginRow, error) {
	email := sql.NullString{String: "ann@maple.example", Valid: true}
	return &LoginRow{ID: id, Email: email, Name: s.name, Roles: map[string][]string{org: {"member"}}}, nil
}

func (s *storeWithNames) SetName(_ context.Context, _ Querier, _, _, name string) error {
	s.name = name
	return nil
}

func TestAnEmptyNameIsNotWritten(t *testing.T) {
	store := &storeWithNames{name: "Old"}
	mirror, _ := mirrorWith(store)
	for _, name := range []string{"Ann", ""} {
		person := Person{Email: "ann@maple.example", Name: name}
		err := mirror.rules.changed(t.Context(), nil, "maple", "1", &person, domains{"maple.example"})
		if err != nil || store.name != "Ann" {
			t.Errorf("after the name %q, the store has %q, error %v", name, store.name, err)
		}
	}
}
