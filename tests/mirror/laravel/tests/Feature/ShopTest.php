<?php

namespace Tests\Feature;

use Illuminate\Contracts\Console\Kernel;
use Illuminate\Foundation\Application;
use Illuminate\Foundation\Testing\RefreshDatabase;
use Illuminate\Foundation\Testing\RefreshDatabaseState;
use Illuminate\Foundation\Testing\TestCase;
use Rollcall\Mirror;
use Rollcall\Status;

class ShopTest extends TestCase
{
    use RefreshDatabase;

    public function createApplication(): Application
    {
        RefreshDatabaseState::$migrated = true; // Other tests share the tables, so they are not dropped.
        $app = require __DIR__ . '/../../bootstrap/app.php';
        $app->make(Kernel::class)->bootstrap();
        return $app;
    }

    // From the guide: tests/Feature/ShopTest.php

    public function test_the_mirror_joins_the_transaction_of_a_test(): void
    {
        $mirror = app(Mirror::class);
        $mirror->connect('tested', provider: 'okta');
        $this->assertSame('rehearsal', $mirror->catchUp('tested')->state);
        $mirror->disconnect('tested');
        $this->assertSame('off', $mirror->catchUp('tested')->state);
    }

    public function test_the_mirror_can_be_mocked(): void
    {
        \DB::table('rollcall_directories')->insert(['customer' => 'tested', 'directory' => '']);
        $mirror = $this->instance(Mirror::class, $this->createMock(Mirror::class));
        $mirror->expects($this->atLeastOnce())->method('catchUp')->willReturn(new Status());
        $this->assertSame(0, app(Kernel::class)->call('rollcall:catch-up'));
    }

    public function test_the_job_fails_after_it_has_served_every_customer(): void
    {
        foreach (['first', 'second'] as $org) {
            \DB::table('rollcall_directories')->insert(['customer' => $org, 'directory' => '']);
        }
        $status = new Status();
        $status->failing = ['7'];
        $mirror = $this->instance(Mirror::class, $this->createMock(Mirror::class));
        $mirror->method('catchUp')->willReturn($status);
        $this->assertSame(1, app(Kernel::class)->call('rollcall:catch-up'));
        $output = app(Kernel::class)->output();
        $this->assertStringContainsString('first has failing members', $output);
        $this->assertStringContainsString('second has failing members', $output);
    }
}
