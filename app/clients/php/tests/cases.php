<?php

/** Reads cases.json, which the mirrors in all languages share, and gives each case to Rollcall\decide. */

declare(strict_types=1);

namespace Rollcall;

/** @param array<string, mixed> $fields */
function personFrom(array $fields): Person
{
    $fields['userName'] = $fields['user_name'];
    unset($fields['user_name']);
    return new Person(...$fields);
}

/** @param array<string, mixed> $fields */
function memberFrom(array $fields): Member
{
    return new Member($fields['email'], $fields['name'], $fields['keep'], $fields['unverified_email'] ?? '');
}

/** @param array<string, mixed> $facts */
function factsFrom(array $facts): Facts
{
    return new Facts(
        live: $facts['live'],
        wasLive: $facts['was_live'],
        restored: $facts['restored'],
        links: array_map(fn (array $link): Link => new Link(...$link), $facts['links']),
        members: array_map(memberFrom(...), $facts['members']),
        people: array_map(personFrom(...), $facts['people']),
        leavers: array_map(fn (array $leaver): Leaver => new Leaver(...$leaver), $facts['leavers']),
        domains: $facts['domains'] ?? null,
        domainsUnknown: $facts['domains_unknown'] ?? false,
        withoutEmail: $facts['without_email'] ?? [],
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
        ...($step->tie === null ? [] : ['tie' => (array) $step->tie]),
    ], $plan->steps);
    return [...(array) $plan, 'steps' => $steps, 'waiting' => array_column($plan->waiting, 'id')];
}

/** @return list<array<string, mixed>> */
function cases(): array
{
    return json_decode(file_get_contents(__DIR__ . '/../../mirror/cases.json'), true, flags: JSON_THROW_ON_ERROR);
}

/** @param array<string, mixed> $case */
function expected(array $case): array
{
    return [$case['expect'], $case['outdated'] ?? null, $case['lacking_keys'] ?? null];
}

/** @param array<string, mixed> $case */
function outcome(array $case): array
{
    $facts = factsFrom($case['facts']);
    $plan = decide($facts);
    return [
        shorten($plan),
        isset($case['outdated']) ? outdated($facts, $plan) : null,
        isset($case['lacking_keys']) ? array_column($facts->leaversLackingKeys(), 'id') : null,
    ];
}
