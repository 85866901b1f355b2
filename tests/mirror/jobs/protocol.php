<?php

// The protocol of ../job.py, for plain PHP and for Laravel.

declare(strict_types=1);

namespace Rollcall;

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

    public function create(PDO $db, string $org, Person $person): ?string
    {
        return $this->watch('create', '', $person, func_get_args());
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
        $result = $verdict === 'skip' ? null : $this->shop->$callback(...$arguments);
        return match ($verdict) {
            'crash' => exit(1),
            'fail' => throw new \RuntimeException('the test makes this callback fail'),
            default => $result,
        };
    }
}

function perform(object $request, App $shop, mixed ...$wiring): mixed
{
    $features = ['domains' => true, 'report' => true];
    unset($features[$request->without ?? '']);
    $mirror = new Mirror(
        ...$wiring,
        ...$features,
        url: $request->url,
        token: $request->token,
        app: $request->watch ? new WatchedShop($shop, $request->owned ?? null) : $shop,
        timeout: $request->timeout,
        budget: $request->budget,
    );
    $settings = ['default_role' => 'member'];
    return match ($request->call) {
        'connect' => $mirror->connect($request->org, provider: $request->provider, settings: $settings),
        'disconnect' => $mirror->disconnect($request->org),
        default => $mirror->catchUp($request->org),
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
        } catch (\Exception $error) {
            echo json_encode(['error' => $error->getMessage()]), "\n";
        }
    }
}
