// A lint rule against import cycles. The usual plugins ignore imports of types, which cause most cycles.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';

const cache = new Map();

const resolveImport = (file, name) =>
  ['.ts', '.tsx'].map((ending) => resolve(dirname(file), name + ending)).find(existsSync);

/** `import()` does not count: it is how a light file loads the heavy ones that build on it. */
function importsOf(file) {
  const { mtimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
  if (mtimeMs === undefined) return [];
  if (cache.get(file)?.mtimeMs !== mtimeMs) {
    const names = [...readFileSync(file, 'utf8').matchAll(/ from '(\.[^']*)';$/gm)];
    cache.set(file, {
      mtimeMs,
      files: names.flatMap(([, name]) => resolveImport(file, name) ?? []),
    });
  }
  return cache.get(file).files;
}

function pathBetween(from, to, seen) {
  if (from === to) return [to];
  if (from === undefined || seen.has(from)) return undefined;
  seen.add(from);
  for (const next of importsOf(from)) {
    const rest = pathBetween(next, to, seen);
    if (rest !== undefined) return [from, ...rest];
  }
  return undefined;
}

export const noCycle = {
  create(context) {
    const { filename, cwd } = context;
    const seen = new Set();
    return {
      'ImportDeclaration, ExportAllDeclaration, ExportNamedDeclaration'(node) {
        if (!node.source?.value.startsWith('.')) return;
        const cycle = pathBetween(resolveImport(filename, node.source.value), filename, seen);
        const names = cycle?.map((file) => relative(cwd, file)).join(' → ');
        if (names) context.report({ node, message: `This import leads back here: ${names}` });
      },
    };
  },
};
