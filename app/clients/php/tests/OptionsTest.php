<?php

declare(strict_types=1);

namespace Rollcall;

use InvalidArgumentException;
use LogicException;
use PHPUnit\Framework\TestCase;

final class OptionsTest extends TestCase
{
    private const REMEDY = '/`logins`.*"Write the store" in docs\/guides\/provisioning.md/';

    public function testTheClassForCallbacksNamesTheGuide(): void
    {
        $this->expectException(LogicException::class);
        $this->expectExceptionMessageMatches(self::REMEDY);
        new Mirror();
    }

    public function testTheInterfaceOfCallbacksNamesTheGuide(): void
    {
        $this->expectException(LogicException::class);
        $this->expectExceptionMessageMatches(self::REMEDY);
        new class implements App {
        };
    }

    public function testAMisspeltOptionIsNamed(): void
    {
        $this->expectException(InvalidArgumentException::class);
        $this->expectExceptionMessage('no option `guests`; check its spelling');
        new LoginsMirror('', '', fn () => null, $this->createStub(LoginStore::class), ['member'], guests: 'visitor');
    }
}
