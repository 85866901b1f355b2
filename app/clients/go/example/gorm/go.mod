// This example is a module of its own, so that the mirror does not depend on GORM.
module rollcall/example/gorm

go 1.27

require (
	gorm.io/gorm v1.31.2
	rollcall v0.0.0
)

replace rollcall => ../..
