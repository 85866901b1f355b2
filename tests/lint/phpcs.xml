<?xml version="1.0"?>
<ruleset name="Rollcall">
    <rule ref="PSR12">
        <!-- A vendor copies the mirror as one file. -->
        <exclude name="PSR1.Classes.ClassDeclaration.MultipleClasses"/>
    </rule>
    <rule ref="PSR1.Files.SideEffects">
        <exclude-pattern>*_test.php</exclude-pattern>
    </rule>
    <rule ref="Generic.PHP.RequireStrictTypes"/>
    <rule ref="Generic.PHP.Syntax"/>
</ruleset>
