// Code generated from app/clients/go/go.mod. DO NOT EDIT.

module rollcall

go 1.19
