// installing.py adds the driver, in the version of ../../jobs/go.mod.
module shop

go 1.27
