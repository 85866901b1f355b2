<?php

// The protocol of ../job.py, for plain PHP and for Laravel.

declare(strict_types=1);

namespace Rollcall;

use DateTimeImmutable;
use PDO;

/** Asks the test for a verdict before each callback. */
final class WatchedShop implements App
{
    public function __construct(private readonly App $shop, private readonly ?string $owned)
    {
    }

    public function list(PDO $db, string $org): array
    {
        return $this->watch('list', '', null, func_get_args()) ?? [];
    }

    public function create(PDO $db, string $org, Person $person, ?\Closure $owns = null): ?string
    {
        return $this->watch('create', '', $person, [$db, $org, $person, $owns ?? fn (): bool => false]);
    }

    public function changed(PDO $db, string $org, string $login, ?Person $person, ?\Closure $owns = null): void
    {
        $owns ??= fn (): bool => false;
        if ($this->owned !== null && !$owns($this->owned)) {
            throw new \RuntimeException('the email is not owned');
        }
        $this->watch('changed', $login, $person, [$db, $org, $login, $person, $owns]);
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

/** A watched call runs the callbacks that LoginsMirror has built, in a Mirror. */
function perform(object $request, LoginStore $shop, mixed ...$wiring): mixed
{
    $without = $request->without ?? '';
    $options = $wiring + [
        'url' => $request->url,
        'token' => $request->token,
        'timeout' => $request->timeout,
        'budget' => $request->budget,
        'report' => $without !== 'report',
    ];
    $mirror = new LoginsMirror(...$options, logins: $shop, roles: ['admin', 'member']);
    if ($request->watch) {
        $callbacks = new WatchedShop($mirror->rules, $request->owned ?? null);
        $mirror = new Mirror(...$options, app: $callbacks, domains: $without !== 'domains');
    }
    return call($mirror, $request);
}

function call(Mirror $mirror, object $request): mixed
{
    $settings = ['default_role' => 'member'];
    return match ($request->call) {
        'connect' => (($request->imported ?? false) ? $mirror->connectImported(...) : $mirror->connect(...))(
            $request->org,
            ...array_intersect_key((array) $request, ['provider' => true]),
            settings: $settings,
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
            echo json_encode(['error' => $error->getMessage()]), "\n";
        }
    }
}
