// Compares each exported function, constructor and method of released libraries with the new one.
//
//     node signatures.mjs NODE_MODULES RELEASE…
//
// The working directory has the package in `new`, and each release's sources in a folder of that
// name. Prints a JSON object that maps the name of each check to its error, or to null.
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const [modules, ...releases] = process.argv.slice(2);
const ts = createRequire(`${modules}/`)('typescript');
const ENTRIES = ['index', 'testing/index'];
const OPTIONS = {
    strict: true,
    noEmit: true,
    target: ts.ScriptTarget.ES2022,
    lib: ['lib.es2022.d.ts'],
    module: ts.ModuleKind.NodeNext,
    types: ['node'],
    typeRoots: [`${modules}/@types`],
};
const PRELUDE = `
    import type * as Classes from './classes.mjs';
    type Fits<Given extends Wanted, Wanted> = Given;
    type Db = { connection: true };
    type Mapper<First> = (first: First, index: number, all: First[]) => unknown;
    type Maps<F, First> = F extends Mapper<First> ? true : false;`;

/** Returns true if an application may use this member of a class. */
function isPublic(symbol) {
    const declaration = symbol.valueDeclaration;
    if (!declaration || ts.isPrivateIdentifier(declaration.name)) return false;
    const hidden = ts.ModifierFlags.NonPublicAccessibilityModifier;
    if (ts.getCombinedModifierFlags(declaration) & hidden) return false;
    return !symbol.getJsDocTags().some(tag => tag.name === 'internal');
}

/**
 * Yields the name and the last signature of everything that an application can call, because
 * TypeScript derives types from the last overload. In `type`, MODULE stands for the library.
 */
function* callablesOf(checker, file) {
    for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(file))) {
        const { name } = exported;
        const isAlias = exported.flags & ts.SymbolFlags.Alias;
        const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
        const value = checker.getTypeOfSymbol(symbol);
        if (symbol.flags & ts.SymbolFlags.Function) {
            yield { name, type: `typeof MODULE.${name}`, signature: value.getCallSignatures().at(-1) };
        }
        if (!(symbol.flags & ts.SymbolFlags.Class)) continue;
        const instance = checker.getDeclaredTypeOfSymbol(symbol);
        const type = `MODULE.${name}${instance.typeParameters ? '<Db>' : ''}`;
        if (!exported.declarations.some(ts.isTypeOnlyImportOrExportDeclaration)) {
            const signature = value.getConstructSignatures().at(-1);
            yield { name: `new ${name}`, type: `typeof ${type}`, signature, constructs: true };
        }
        for (const member of instance.getProperties().filter(isPublic)) {
            const signature = checker.getTypeOfSymbol(member).getCallSignatures().at(-1);
            if (signature) yield { name: `${name}.${member.name}`, type: `${type}['${member.name}']`, signature };
        }
    }
}

/**
 * Two copies of a class with private members never fit each other. So in the released type of a
 * parameter or result, each class is replaced by the new class of that name, which any entry point
 * may export.
 */
function withNewClasses(type, derived, db) {
    const parts = type.isUnion() ? type.types : [type];
    if (!parts.every(part => part.symbol?.flags & ts.SymbolFlags.Class)) return derived;
    const names = parts.map(part => `Classes.${part.symbol.name}${part.typeArguments?.length ? `<${db}>` : ''}`);
    return names.join(' | ');
}

/** Yields the name of each check, and a type that compiles if the check holds. */
function* checksOf(checker, { name, type, signature, constructs }) {
    const before = type.replace('MODULE', 'OLD');
    const after = type.replace('MODULE', 'NEW');
    const parametersOf = constructs ? 'ConstructorParameters' : 'Parameters';
    // In the types derived from a generic function, its type parameter becomes `unknown`.
    const db = signature.typeParameters && !constructs ? 'unknown' : 'Db';
    const olds = signature.parameters.map((parameter, index) =>
        withNewClasses(checker.getTypeOfSymbol(parameter), `${parametersOf}<${before}>[${index}]`, db));
    // An application both passes and reads values of derived types, so they must not widen either.
    for (const [index, old] of olds.entries()) {
        const derived = `${parametersOf}<${after}>[${index}]`;
        yield [`${name} accepts argument ${index + 1}`, `Fits<${old}, ${derived}>`];
        yield [`${name} does not widen argument ${index + 1}`, `Fits<${derived}, ${old}>`];
    }
    const counts = [before, after].map(one => `${parametersOf}<${one}>['length']`);
    yield [`${name} needs no further argument`, `Fits<${counts.join(', ')}>`];
    if (constructs) return;
    const result = withNewClasses(signature.getReturnType(), `ReturnType<${before}>`, db);
    yield [`${name} keeps its result`, `Fits<ReturnType<${after}>, ${result}>`];
    // `map` also passes an index, which a new optional parameter may refuse.
    if (olds.length === 1) yield [`${name} can be passed to map`, `Fits<Maps<${after}, ${olds[0]}>, true>`];
}

const pairs = releases.flatMap(release => ENTRIES.map(entry => ({ release, entry, path: `${release}/src/${entry}` })));
const sources = pairs.map(({ path }) => `${path}.ts`);
const released = ts.createProgram(sources, OPTIONS);
const checker = released.getTypeChecker();
const lines = PRELUDE.split('\n');
const names = new Map();
for (const [index, { release, entry, path }] of pairs.entries()) {
    lines.push(`import type * as Old${index} from './${path}.js';`);
    lines.push(`import type * as New${index} from './new/node_modules/rollcall-client/dist/${entry}.js';`);
    for (const callable of callablesOf(checker, released.getSourceFile(`${path}.ts`))) {
        for (const [name, check] of checksOf(checker, callable)) {
            names.set(lines.length, `${release}: ${name}`);
            const text = check.replaceAll('OLD', `Old${index}`).replaceAll('NEW', `New${index}`);
            lines.push(`type Check${lines.length} = ${text};`);
        }
    }
}
const reexports = ENTRIES.map(entry => `export * from './new/node_modules/rollcall-client/dist/${entry}.js';`);
writeFileSync('classes.mts', reexports.join('\n'));
writeFileSync('checks.mts', lines.join('\n'));

// Only the generated file is checked, which is several times faster than compiling the releases.
const program = ts.createProgram(['checks.mts'], OPTIONS);
const file = program.getSourceFile('checks.mts');
const results = Object.fromEntries([...names.values()].map(name => [name, null]));
for (const error of [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)]) {
    const { line } = file.getLineAndCharacterOfPosition(error.start);
    results[names.get(line) ?? lines[line]] = ts.flattenDiagnosticMessageText(error.messageText, '\n');
}
console.log(JSON.stringify(results));
