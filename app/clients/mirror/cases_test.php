<?php

/** Runs cases.json against Rollcall\decide. */

declare(strict_types=1);

namespace Rollcall;

require __DIR__ . '/rollcall.php';

/** @param array<string, mixed> $fields */
function personFrom(array $fields): Person
{
    $fields['userName'] = $fields['user_name'];
    unset($fields['user_name']);
    return new Person(...$fields);
}

/** @param array<string, mixed> $facts */
function factsFrom(array $facts): Facts
{
    return new Facts(
        live: $facts['live'],
        wasLive: $facts['was_live'],
        restored: $facts['restored'],
        links: array_map(fn (array $link): Link => new Link(...$link), $facts['links']),
        members: array_map(fn (array $member): Member => new Member(...$member), $facts['members']),
        people: array_map(personFrom(...), $facts['people']),
        leavers: array_map(fn (array $leaver): Leaver => new Leaver(...$leaver), $facts['leavers']),
        domains: $facts['domains'] ?? null,
        domainsUnknown: $facts['domains_unknown'] ?? false,
    );
}

/** @return array<string, mixed> the plan in the format of the field "expect" in cases.json */
function shorten(Plan $plan): array
{
    $steps = array_map(fn (Step $step): array => [
        'action' => $step->action->value,
        'login' => $step->login,
        'link' => (array) $step->link,
        'email' => $step->person?->email ?? '',
    ], $plan->steps);
    return [...(array) $plan, 'steps' => $steps, 'waiting' => array_column($plan->waiting, 'id')];
}

set_error_handler(fn (int $level, string $message) => throw new \ErrorException($message, severity: $level));
$cases = json_decode(file_get_contents(__DIR__ . '/cases.json'), true, flags: JSON_THROW_ON_ERROR);
$passed = 0;
foreach ($cases as $case) {
    $facts = factsFrom($case['facts']);
    $plan = decide($facts);
    $got = [shorten($plan), isset($case['outdated']) ? outdated($facts, $plan) : null];
    if ($got === [$case['expect'], $case['outdated'] ?? null]) {
        $passed++;
    } else {
        printf("%s: got %s\n", $case['name'], json_encode($got));
    }
}
printf("%d of %d cases agree\n", $passed, count($cases));
exit($passed === count($cases) ? 0 : 1);
