<?php

declare(strict_types=1);

namespace Rollcall;

use DateTimeImmutable;
use PDOException;
use RuntimeException;

/** @internal Rule 16: tells Rollcall whether leavers lost access. A failed request is only logged. */
final class Report
{
    /**
     * The fraction of `timeout` that a run allows for a request to /report. It is small, so that a slow answer does
     * not delay the removal of leavers for long.
     */
    private const PATIENCE = 0.2;

    /** @var array<mixed> */
    private array $stored = [];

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

    public function confirm(Store $store, int $remaining, int $unmanaged): void
    {
        $sequence = $this->stored['newest'] ?? null;
        $result = ['connected' => true, 'sequence' => $sequence, 'remaining' => $remaining, 'unmanaged' => $unmanaged];
        $isStored = array_replace($this->stored, $result) === $this->stored;
        if (!is_int($sequence) || $isStored || $store->isOvertaken()) {
            return;
        }
        $this->request('PUT', $result, tolerated: [409]); // Another run may have sent a newer report.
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
     * @param array<string, bool|int> $body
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
