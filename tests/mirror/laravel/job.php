<?php

// Serves the calls of ../job.py as a long-lived worker. A call's `variant` changes the application.

namespace Rollcall;

use App\Shop;
use Closure;
use Illuminate\Contracts\Console\Kernel;
use Illuminate\Support\Facades\DB;
use PDO;
use RuntimeException;

(require __DIR__ . '/bootstrap/app.php')->make(Kernel::class)->bootstrap();
require __DIR__ . '/protocol.php';

final class VariedShop extends Shop
{
    public function __construct(private readonly string $variant)
    {
    }

    public function addMember(PDO $db, string $org, string $id, array $roles): void
    {
        $this->write(fn () => parent::addMember($db, $org, $id, $roles));
    }

    public function removeMember(PDO $db, string $org, string $id): void
    {
        $this->write(fn () => parent::removeMember($db, $org, $id));
    }

    public function synced(PDO $db, string $org, string $id, ?Person $person): void
    {
        match ($this->variant) {
            'mail' => DB::afterCommit(fn () => logger("mail to $person->email")),
            'failing hook' => DB::afterCommit(fn () => throw new RuntimeException("no mail for $org")),
            default => null,
        };
    }

    private function write(Closure $write): void
    {
        $this->variant === 'nested' ? DB::transaction($write) : $write();
        if ($this->variant === 'failing hook of a member') {
            DB::afterCommit(fn () => throw new RuntimeException('no welcome'));
        }
    }
}

function inLaravel(object $request): mixed
{
    $shop = new VariedShop($request->variant ?? '');
    return perform($request, $shop, db: DB::getPdo(...), transaction: DB::transaction(...), onError: report(...));
}

/** The replica lags so far that it has no tables. */
function withReplica(object $request): mixed
{
    DB::setReadPdo(new PDO('sqlite::memory:'));
    try {
        return inLaravel($request);
    } finally {
        DB::setReadPdo(null);
    }
}

function withFailingCommits(object $request): mixed
{
    $revisions = fn (): int => DB::table('rollcall_directories')->sum('revision');
    $transaction = fn (callable $work) => DB::transaction(function () use ($work, $revisions): void {
        $before = $revisions();
        $work();
        throw_if($revisions() !== $before, 'the commit fails');
    });
    return perform($request, new Shop(), db: DB::getPdo(...), transaction: $transaction);
}

function withOutdatedPdo(object $request): mixed
{
    $db = DB::getPdo();
    DB::reconnect();
    return perform($request, new Shop(), db: $db, transaction: DB::transaction(...));
}

function withKeptMirror(object $request): Status
{
    static $mirror;
    config(['services.rollcall' => (array) $request]);
    $mirror ??= app(LoginsMirror::class);
    return tap($mirror->catchUp($request->org), fn () => $request->disconnect && DB::disconnect());
}

serve(fn (object $request): mixed => match ($request->variant ?? '') {
    'replica' => withReplica($request),
    'failing commits' => withFailingCommits($request),
    'outdated PDO' => withOutdatedPdo($request),
    'kept mirror' => withKeptMirror($request),
    'plain PDO' => DB::transaction(fn () => perform($request, new Shop(), db: DB::getPdo())),
    default => inLaravel($request),
});
