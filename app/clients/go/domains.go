package rollcall

import (
	"slices"
	"strings"
)

// domains holds each spelling of the domains that a customer has verified.
type domains []string

// owns checks whether the email is in a verified domain. It lowercases only ASCII letters, because Unicode lowercasing
// would turn a look-alike, such as the Kelvin sign, into a k.
func (d domains) owns(email string) bool {
	_, domain, _ := strings.Cut(email, "@")
	return slices.Contains(d, strings.Map(lowerASCII, domain))
}

func lowerASCII(letter rune) rune {
	if 'A' <= letter && letter <= 'Z' {
		return letter - 'A' + 'a'
	}
	return letter
}
