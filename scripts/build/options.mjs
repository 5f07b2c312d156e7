// What the parts of the build share.
import { context } from 'esbuild';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { globSync } from 'glob';

export const root = join(import.meta.dirname, '../..');
export const production = process.argv.includes('--production');
export const watch = process.argv.includes('--watch');
const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
export const define = { __VERSION__: JSON.stringify(version) };

/** Scripts that other programs run. An import gives their text. src/scriptFiles.d.ts has their types. */
export const TEXT_ENDINGS = ['.sh', '.sql', '.lua', '.py', '.script.js'];
export const asText = Object.fromEntries(TEXT_ENDINGS.map((ending) => [ending, 'text']));

export const find = (pattern) => globSync(pattern, { cwd: root, posix: true, ignore: '**/*.d.ts' });
export const named = (files, nameOf) =>
  Object.fromEntries(files.map((file) => [nameOf(file), file]));

/** Returns the first result. With --watch, esbuild goes on building. */
export async function build(options) {
  const builder = await context({ absWorkingDir: root, logLevel: 'warning', ...options });
  const result = await builder.rebuild();
  await (watch ? builder.watch() : builder.dispose());
  return result;
}

/** What dockerode needs only to build images and for its own SSH, which checks no host key. */
const LEFT_OUT = [
  'ssh2',
  'protobufjs',
  '@grpc/grpc-js',
  '@grpc/proto-loader',
  'tar-fs',
  '@balena/dockerignore',
];

export const bundled = {
  bundle: true,
  minify: production,
  sourcemap: !production,
  sourcesContent: false,
  // notices.mjs collects the licences of the files that the metafile names.
  legalComments: 'none',
  metafile: true,
};

export const forNode = {
  ...bundled,
  platform: 'node',
  target: 'node24',
  loader: asText,
  // Prefer ES modules, because UMD builds hide their `require` calls from the bundler.
  mainFields: ['module', 'main'],
  alias: {
    ...Object.fromEntries(LEFT_OUT.map((name) => [name, './scripts/build/leftOut.cjs'])),
    bufferutil: './src/systems/kubernetes/connection/frameMask.ts',
  },
};
