<?php

declare(strict_types=1);

namespace Rollcall;

use DateTimeImmutable;
use PDOException;
use RuntimeException;

/** @internal Rule 16: tells Rollcall whether leavers lost access, and who is kept out. A failed request is only logged. */
final class Report
{
    /**
     * The fraction of `timeout` that a run allows for a request to /report. It is small, so that a slow answer does
     * not delay the removal of leavers for long.
     */
    private const PATIENCE = 0.2;

    /** @var array<mixed> */
    private array $stored = [];
    /** @var array{remaining: int, unmanaged: int} */
    private array $counts;
    private Roll $leavers;
    private Roll $last;

    public function __construct(private readonly Directory $directory, private readonly Log $log)
    {
    }

    public function read(): void
    {
        $this->stored = $this->request('GET');
    }

    /** Stores the time of the call, and then tells Rollcall. If that request is lost, a later run repeats it. */
    public function disconnect(Store $store): void
    {
        $calledMs = $store->nowMs();
        $store->noteDisconnect($calledMs);
        $this->sendDisconnect($store, $calledMs);
    }

    /**
     * Repeats a disconnection that Rollcall has not acknowledged. If Rollcall has a newer report, the customer's row
     * may come from a backup, and repeating the call would silence a true alarm.
     */
    public function repeatDisconnect(Store $store): void
    {
        $calledMs = $store->unsettledMs();
        if ($calledMs === null) {
            return;
        }
        $askedMs = $store->nowMs();
        $stored = $this->request('GET', tolerated: [404], patience: 1); // The directory may have been deleted.
        $isNewer = $this->isNewer($stored['received'] ?? null, $calledMs, $askedMs, $store->nowMs());
        if ($isNewer || ($stored['status'] ?? null) === 404) {
            $this->settle($store, $calledMs);
        } elseif (is_int($stored['newest'] ?? null)) {
            $this->sendDisconnect($store, $calledMs);
        }
    }

    /** Keeps the stored report's waiting people, because their reasons are known only at the end of the run. */
    public function confirm(Store $store, Roll $leavers, int $remaining, int $unmanaged): void
    {
        $this->leavers = $leavers;
        $this->counts = ['remaining' => $remaining, 'unmanaged' => $unmanaged];
        $this->last = Roll::storedIn($this->stored);
        $this->update($store, $this->last);
    }

    public function nameOutsiders(Store $store, Status $status): void
    {
        $this->update($store, Roll::outsidersOf($status));
    }

    private function update(Store $store, Roll $outsiders): void
    {
        $sequence = $this->stored['newest'] ?? null;
        $result = ['connected' => true, 'sequence' => $sequence, ...$this->counts];
        $roll = $outsiders->withLeavers($this->leavers);
        $isStored = array_replace($this->stored, $result) === $this->stored && $roll->equals($this->last);
        if (!is_int($sequence) || $isStored || $store->isOvertaken()) {
            return;
        }
        // The answer is 409 if another run has sent a newer report.
        $answer = $this->request('PUT', $result + $roll->fields(), tolerated: [409]);
        $this->stored = ($answer['status'] ?? null) === 204 ? $result + $this->stored : [];
        $this->last = $roll;
        // If the customer was disconnected meanwhile, report the disconnection again, because the request above may
        // have marked the customer as connected.
        if ($store->isDisconnected()) {
            $this->disconnect($store);
        }
    }

    /** If Rollcall keeps another application's report, it would refuse each repetition too. */
    private function sendDisconnect(Store $store, int $calledMs): void
    {
        $answer = $this->request('PUT', ['connected' => false], tolerated: [404, 409], patience: 1);
        if (($answer['status'] ?? null) === 204 || self::isOtherApplication($answer)) {
            $this->settle($store, $calledMs);
        }
    }

    private function settle(Store $store, int $calledMs): void
    {
        try {
            $store->settleDisconnect($calledMs);
        } catch (PDOException $error) {
            $this->log->error($error);
        }
    }

    private function isNewer(?string $received, int $calledMs, int $askedMs, int $answeredMs): bool
    {
        if ($received === null) {
            return false;
        }
        $skewMs = self::skewMs($this->directory->dateMs(), $askedMs, $answeredMs);
        $receivedMs = (int) (new DateTimeImmutable($received))->format('Uv') - $skewMs;
        return $calledMs < $receivedMs && $receivedMs <= $answeredMs;
    }

    /**
     * Returns the most by which Rollcall's clock can be ahead of the database's, or 0 if they may agree. The date is
     * an answer's header, which has whole seconds.
     */
    private static function skewMs(?int $dateMs, int $askedMs, int $answeredMs): int
    {
        if ($dateMs === null || ($askedMs - 1000 <= $dateMs && $dateMs <= $answeredMs)) {
            return 0;
        }
        return $dateMs + 1000 - $askedMs;
    }

    /**
     * @param array<string, mixed> $body
     * @param list<int> $tolerated
     * @return array<mixed>
     */
    private function request(
        string $method,
        array $body = [],
        array $tolerated = [],
        float $patience = self::PATIENCE,
    ): array {
        try {
            $answer = $this->directory->report($method, $body, $tolerated, $patience);
        } catch (RuntimeException $error) {
            $this->log->error($error);
            return [];
        }
        if (self::isOtherApplication($answer)) {
            $route = "$method {$this->directory->path}/report";
            $this->log->error(new RuntimeException("Rollcall: $route: status 409 " . ($answer['detail'] ?? '')));
        }
        return $answer;
    }

    /**
     * Checks whether Rollcall has refused a report because it keeps another application's.
     *
     * @param array<mixed> $answer
     */
    private static function isOtherApplication(array $answer): bool
    {
        return is_string($answer['type'] ?? null) && str_ends_with($answer['type'], '/other-application');
    }
}
