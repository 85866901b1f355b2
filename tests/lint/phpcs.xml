<?xml version="1.0"?>
<ruleset name="Rollcall">
    <exclude-pattern>*/php/vendor/*</exclude-pattern>
    <rule ref="PSR12"/>
    <rule ref="Generic.PHP.RequireStrictTypes"/>
    <rule ref="Generic.PHP.Syntax"/>
</ruleset>
