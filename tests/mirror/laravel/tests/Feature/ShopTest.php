<?php

namespace Tests\Feature;

use App\Shop;
use AssertionError;
use Illuminate\Contracts\Console\Kernel;
use Illuminate\Foundation\Application;
use Illuminate\Foundation\Testing\RefreshDatabase;
use Illuminate\Foundation\Testing\RefreshDatabaseState;
use Illuminate\Foundation\Testing\TestCase;
use PDO;
use Rollcall\Acceptance;
use Rollcall\ConnectRefused;
use Rollcall\LoginsMirror;
use Rollcall\Status;
use Symfony\Component\HttpKernel\Exception\HttpException;

use function Rollcall\checkLogins;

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

    private function signUp(string $email): int
    {
        return \DB::table('logins')->insertGetId(['email' => strtolower($email), 'password_digest' => 'chosen']);
    }

    private function signsIn(string $id): bool
    {
        return \DB::table('logins')->where(['id' => $id, 'password_digest' => 'chosen'])->exists();
    }

    // From the guide: tests/Feature/ShopTest.php

    private function checkFails(string $method, Shop $shop): void
    {
        $roles = ['admin', 'member'];
        $mirror = new LoginsMirror('', '', \DB::getPdo(...), $shop, $roles, transaction: \DB::transaction(...));
        $message = 'The check has passed.';
        try {
            checkLogins($mirror, ['maple', 'oak'], $this->signUp(...), $this->signsIn(...));
        } catch (AssertionError $error) {
            $message = $error->getMessage();
        }
        $this->assertStringStartsWith("Rollcall: `$method`", $message);
    }

    public function test_the_check_names_a_method_that_ignores_the_old_role(): void
    {
        $this->checkFails('setRoles', new class extends Shop {
            public function setRoles(PDO $db, string $org, string $id, array $old, array $new): void
            {
                \DB::table('memberships')->where(['org' => $org, 'login_id' => $id])->update(['role' => $new[0]]);
            }
        });
    }

    public function test_the_check_names_a_method_whose_query_fails(): void
    {
        $this->checkFails('endCredentials', new class extends Shop {
            public function endCredentials(PDO $db, string $org, string $id): void
            {
                \DB::table('no_sessions')->delete();
            }
        });
    }

    private function follow(object $invitation): Acceptance|string
    {
        // From the guide: In the controller of an invitation's POST
        return $result;
    }

    private function acceptWithoutRollcall(object $invitation): string
    {
        return 'ordinary';
    }

    public function test_the_controller_accepts_an_invitation_once(): void
    {
        $invitation = (object) ['org' => 'invited', 'email' => 'Eve@invited.example', 'expires' => now()->addDay(),
            'guest' => true, 'confirmed' => false];
        $this->assertSame('ordinary', $this->follow($invitation));
        app(LoginsMirror::class)->connect('invited');
        $login = (new Shop())->login(\DB::getPdo(), 'invited', $this->follow($invitation)->login);
        $this->assertSame(['eve@invited.example', ['invited' => ['guest']]], [$login->email, $login->roles]);
        $this->expectExceptionObject(new HttpException(409, 'The invitation is refused: member'));
        $this->follow($invitation);
    }

    public function test_the_controller_answers_a_refused_connection_with_its_message(): void
    {
        $mirror = $this->instance(LoginsMirror::class, $this->createMock(LoginsMirror::class));
        $mirror->method('connect')->willThrowException(new ConnectRefused('delete the directory'));
        $this->expectExceptionObject(new HttpException(409, 'delete the directory'));
        // From the guide: In a controller
    }

    public function test_the_mirror_joins_the_transaction_of_a_test(): void
    {
        $mirror = app(LoginsMirror::class);
        $mirror->connect('tested');
        $this->assertSame('rehearsal', $mirror->catchUp('tested')->state);
        $mirror->disconnect('tested');
        $this->assertSame('off', $mirror->catchUp('tested')->state);
    }

    public function test_the_mirror_can_be_mocked(): void
    {
        \DB::table('rollcall_directories')->insert(['customer' => 'tested', 'directory' => '']);
        $mirror = $this->instance(LoginsMirror::class, $this->createMock(LoginsMirror::class));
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
        $mirror = $this->instance(LoginsMirror::class, $this->createMock(LoginsMirror::class));
        $mirror->method('catchUp')->willReturn($status);
        $this->assertSame(1, app(Kernel::class)->call('rollcall:catch-up'));
        $output = app(Kernel::class)->output();
        $this->assertStringContainsString('first has failing members', $output);
        $this->assertStringContainsString('second has failing members', $output);

        $status->overtaken = true;
        $this->assertSame(0, app(Kernel::class)->call('rollcall:catch-up'));
    }
}
