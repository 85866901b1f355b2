<?php

declare(strict_types=1);

namespace Rollcall;

use PHPUnit\Framework\TestCase;

final class SubclassTest extends TestCase
{
    /** PHP refuses to load a subclass whose method lacks a parameter that the parent has gained. */
    public function testAnOverrideWithTheReleasedParametersLoads(): void
    {
        $mirror = new class extends LoginsMirror {
            public function __construct()
            {
            }

            public function connect(
                string $org,
                string $provider,
                ?string $name = null,
                ?string $returnUrl = null,
                ?string $contact = null,
                array $settings = [],
            ): string {
                return 'link';
            }
        };
        $this->assertSame('link', $mirror->connect('maple', 'okta'));
    }
}
