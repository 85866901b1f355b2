<?php

// The protocol of ../job.py, for plain PHP and for Laravel.

declare(strict_types=1);

namespace Rollcall;

use Closure;
use DateTimeImmutable;
use PDO;
use ReflectionProperty;

/** Asks the test for a verdict before each callback, and repeats no skipped rename. */
final class WatchedShop implements Callbacks
{
    public function __construct(private readonly Callbacks $shop)
    {
    }

    public function list(PDO $db, string $org): array
    {
        return $this->watch('list', '', null, func_get_args()) ?? [];
    }

    public function create(PDO $db, string $org, Person $person, Closure $owns): ?string
    {
        return $this->watch('create', '', $person, func_get_args());
    }

    public function changed(PDO $db, string $org, string $login, ?Person $person, Closure $owns): void
    {
        $this->watch('changed', $login, $person, func_get_args());
    }

    public function repeatRename(PDO $db, string $org, string $login, Person $person, Closure $owns): void
    {
        throw new Declined();
    }

    private function watch(string $callback, string $login, ?Person $person, array $arguments): mixed
    {
        echo json_encode(['callback' => $callback, 'login' => $login, 'key' => $person->key ?? '']), "\n";
        $verdict = json_decode(fgets(STDIN));
        try {
            $result = $verdict === 'skip' ? null : $this->shop->$callback(...$arguments);
        } catch (\Exception $error) {
            throw match ($verdict) {
                'wrap' => new \RuntimeException('the shop has failed', previous: $error),
                'quote' => new \RuntimeException("the shop has failed: {$error->getMessage()}"),
                default => $error,
            };
        }
        return match ($verdict) {
            'crash' => exit(1),
            'fail' => throw new \RuntimeException('the test makes this callback fail'),
            default => $result,
        };
    }
}

/** Connects to the database that ../shop.py has started. */
function connectToShop(): PDO
{
    return new PDO(match (getenv('MIRROR_DATABASE')) {
        'postgresql' => 'pgsql:',
        'mariadb', 'mysql' => 'mysql:unix_socket=' . getenv('MARIADB_SOCKET') . ';dbname=shop;charset=utf8mb4;user=root',
        'sqlite' => 'sqlite:' . getenv('SQLITE_FILE'),
    });
}

function perform(object $request, LoginStore $shop, mixed ...$wiring): mixed
{
    $mirror = new LoginsMirror(
        ...$wiring,
        ...(($request->without ?? '') === 'report' ? ['report' => false] : []),
        ...fieldsOf($request, 'url', 'token', 'timeout', 'budget'),
        logins: $shop,
        roles: ['admin', 'member'],
    );
    if ($request->watch) {
        (new ReflectionProperty($mirror, 'callbacks'))->setValue($mirror, new WatchedShop($mirror->rules));
    }
    return call($mirror, $request);
}

/** Returns those of the fields that the request has. */
function fieldsOf(object $request, string ...$names): array
{
    return array_intersect_key((array) $request, array_flip($names));
}

function call(LoginsMirror $mirror, object $request): mixed
{
    return match ($request->call) {
        'connect' => $mirror->connect(
            ...fieldsOf($request, 'org', 'provider', 'imported'),
            settings: (array) ($request->settings ?? []),
        ),
        'disconnect' => $mirror->disconnect($request->org),
        'catch_up' => $mirror->catchUp($request->org),
        'profiles' => (object) array_map(
            fn (Profile $one): array => ['attributes' => (object) $one->attributes, 'manager' => $one->manager],
            $mirror->profiles($request->org),
        ),
        'accept' => $mirror->accept(
            $request->org,
            $request->invitation->email,
            new DateTimeImmutable($request->invitation->expires),
            guest: $request->invitation->guest ?? false,
            confirmed: $request->invitation->confirmed ?? false,
        ),
    };
}

/** @param callable(object): mixed $answer */
function serve(callable $answer): void
{
    // A warning of PHP is no JSON, so it fails the test.
    error_reporting(E_ALL);
    ini_set('display_errors', 'stdout');
    while ($line = fgets(STDIN)) {
        try {
            echo json_encode(['result' => $answer(json_decode($line))]), "\n";
        } catch (\Exception | \AssertionError $error) {
            echo json_encode(['error' => $error->getMessage(), 'refused' => $error instanceof ConnectRefused]), "\n";
        }
    }
}
