# shellcheck shell=bash disable=SC2034,SC2154 # runner.sh reads the lists, and sets the other variables
# The jobs of CI. Each is a function job_NAME, and relies on no other job. They start in this order.
CHANGE_JOBS='static quick simulations clients browser server'
RELEASE_JOBS='installed interop frameworks old_python senders containers schema sanitizers mutants'

# The tests with a real clock run in turn. These jobs get the processor time that those leave while they wait.
BACKGROUND_JOBS='static simulations'

# The groups of deploy/packages that are installed during the build, before any job starts.
# A job may install more by itself, unless it runs in the background.
declare -A PACKAGES=(
    [static]='check lint docs reference demo'
    [quick]='demo'
    [clients]='demo clients postgresql venv mirror installers rails'
    [browser]='browser docs reference'
    [server]='demo'
    [frameworks]='browser clients postgresql venv'
    [old_python]='browser clients django fastapi'
    [mutants]='browser clients django mirror'
)

job_static() {
    run_check check-workflows
    run_check check nice -n 19
    run_check lint nice -n 19
    run_check check-gates nice -n 19
}

job_quick() { run_tests test make test; }

job_simulations() {
    run_tests simulations nice -n 19 env SIM_LONG_SEEDS="$simulator_seeds" tests/run --long build/release/{sim,crash,rot}
}

job_clients() { run_tests test-long env TESTS_JOB=clients make test-long WITHOUT='test-unit sim fleet crash rot'; }

job_browser() {
    run_check check-docs
    run_tests test-long env TESTS_JOB=browser make test-long WITHOUT='test-unit sim fleet crash rot'
}

job_server() {
    run_tests test-long env TESTS_JOB=server make test-long WITHOUT='sim crash rot'
    run_tests mutant tests/mutants/run map-run-passes-next-key # This only shows that the runner works.
}

# --- only before a release -------------------------------------------------------------------------

job_installed() {
    require_root installed && run_check test-installed env PATIENCE=5
}

job_interop() {
    require_root ldap-389 && prepare packages-389 deploy/packages dirsrv &&
        run_tests ldap-389 make test T='ldap_389/*'
    require_root certbot && prepare packages-acme deploy/packages acme &&
        run_tests certbot env PATIENCE=5 tests/certbot/run
    prepare packages-calc deploy/packages calc browser &&
        run_tests calc env SPREADSHEET_CALC=yes make test T='review/its_file_*'
}

job_frameworks() {
    prepare setup tests/frameworks/setup || return
    run_tests frameworks tests/frameworks/run
    run_tests newest-django env TESTS_PYTHON=build/frameworks/django/bin/python DRIVERS='django psycopg' \
        make test T='@(clients/the_django_app_*|database/*_with_each_driver)'
}

# The other jobs take today's Python packages. Debian 12 has Django 3.2 and SQLAlchemy 1.4.
job_old_python() {
    local debian=(env TESTS_PYTHON=/usr/bin/python3 DRIVERS='psycopg2 django sqlalchemy asyncpg')
    run_tests old-clients "${debian[@]}" make test T='@(clients|database)/!(*typescript*|*express*)'
    prepare clients make clients && run_tests old-frameworks "${debian[@]}" tests/frameworks/run \
        tests/frameworks/{django/install,guides/django,package/async_fake,python/fastapi}_test.py
}

job_senders() { prepare setup tests/senders/setup && run_tests senders tests/senders/run; }

job_containers() {
    run_check test-container env PATIENCE=5
    run_check test-one-host env PATIENCE=5
    run_check test-chart env PATIENCE=5
}

job_schema() { run_check schema; }

job_sanitizers() {
    local asan=(VARIANT=asan CFLAGS=-g1)
    run_check test-threads
    prepare build-asan make "${asan[@]}" all build/asan/{reap,test-unit} || return
    run_tests fleet make fleet "${asan[@]}" SECONDS=120
    grep -a -A 5 '^\[FAIL\]' "$work/fleet.log" | cut -c 1-250 >>"$FAILURES_FILE"
    run_tests unit-asan tests/run --quick build/asan/test-unit
}

job_mutants() {
    prepare go tests/mirror/setup-go && prepare clients make clients &&
        run_tests mutants tests/mutants/run --draw 100 "$seed"
    run_check mutants-clients
}
