<?php

declare(strict_types=1);

namespace Rollcall;

use PHPUnit\Framework\TestCase;

final class CasesTest extends TestCase
{
    public function testEachCaseGivesItsPlan(): void
    {
        foreach (cases() as $case) {
            $this->assertSame(expected($case), outcome($case), $case['name']);
        }
    }
}
