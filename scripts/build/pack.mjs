// Makes the content of dist/program.pack, which loader.cjs reads.
// esbuild splits only ES modules into chunks, and Node.js loads those only from separate files. So each chunk becomes
// the body of a function, and names other chunks by their numbers.
import { transform } from 'esbuild';
import { basename } from 'node:path';
import { forNode, production } from './options.mjs';

/** The same as in loader.cjs. */
const LENGTH_DIGITS = 8;

/**
 * Replaces the `export {…}` that ends a shared chunk. Each call from one chunk into another uses a getter, and those that
 * esbuild would define look up their name each time.
 */
function withPlainGetters(code) {
  return code.replace(/\bexport ?\{([\w$\s,]+)\};\n(?=(\/\/# .*\n)?$)/, (_, list) => {
    const getters = list.split(',').map((item) => {
      const [local, exported = local] = item.trim().split(' as ');
      return `get ${exported}() { return ${local}; }`;
    });
    return `module.exports = new (class { ${getters.join(' ')} })();\n`;
  });
}

/** Otherwise each chunk would copy the editor's whole API. */
const withPlainVscode = (code) =>
  code.replaceAll(/\bimport ?\* ?as ([\w$]+) from ?"vscode"/g, 'var $1=require("vscode")');

/** Turns `import("./NAME")` or `require("./NAME")` into a call of the loader with the number of that chunk. */
function byNumber(code, keyword, call, numbers) {
  return code.replaceAll(new RegExp(`\\b${keyword}\\("\\./([^"]+)"\\)`, 'g'), (text, name) =>
    numbers.has(name) ? `${call}(${numbers.get(name)})` : text,
  );
}

async function convert({ path, text }, numbers) {
  const name = basename(path);
  const source = withPlainVscode(name.startsWith('chunk-') ? withPlainGetters(text) : text);
  const { code, map } = await transform(byNumber(source, 'import', '$late', numbers), {
    format: 'cjs',
    target: forNode.target,
    supported: { 'dynamic-import': false },
    banner: '"use strict";',
    minify: production,
    sourcemap: !production,
    sourcesContent: false,
  });
  const link = map ? `//# sourceMappingURL=${name}.map\n` : '';
  return { name, map, code: byNumber(code, 'require', '$now', numbers) + link };
}

/** Returns the pack and any source maps, as pairs of a path below dist and a text. */
export async function pack(outputFiles) {
  const numbers = new Map(outputFiles.map(({ path }, number) => [basename(path), number]));
  const chunks = await Promise.all(outputFiles.map((file) => convert(file, numbers)));
  const rows = [];
  let offset = 0;
  for (const { name, code } of chunks) {
    const length = Buffer.byteLength(code);
    rows.push([name, offset, length]);
    offset += length;
  }
  const table = `${JSON.stringify(rows)}\n`;
  const tableLength = String(Buffer.byteLength(table)).padStart(LENGTH_DIGITS, '0');
  return [
    ['program.pack', tableLength + table + chunks.map(({ code }) => code).join('')],
    ...chunks.filter(({ map }) => map).map(({ name, map }) => [`chunks/${name}.map`, map]),
  ];
}
