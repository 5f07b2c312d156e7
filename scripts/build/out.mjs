// Builds out/: every file on its own, for tests.
import { statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  TEXT_ENDINGS,
  asText,
  build,
  define,
  find,
  forNode,
  named,
  root,
  watch,
} from './options.mjs';

const changedAt = (file) => statSync(join(root, file), { throwIfNoEntry: false })?.mtimeMs;

/** `a.ts` becomes `a.js`. `a.sh` becomes `a.sh.js`, which `require('./a.sh')` finds. */
const outputNameOf = (source) => source.replace(/\.ts$/, '');
const outputOf = (source) => `out/${outputNameOf(source)}.js`;

/** Deletes the outputs whose source has changed or is gone, and builds those that are missing. */
export async function buildOut() {
  const optionsAt = Math.max(...find(['scripts/build/*', 'package.json']).map(changedAt));
  const all = find(['{src,test}/**/*.ts', `src/**/*{${TEXT_ENDINGS.join()}}`]);
  const sourcesAt = new Map(all.map((source) => [outputOf(source), changedAt(source)]));
  for (const output of find('out/**/*.js')) {
    const sourceAt = sourcesAt.get(output) ?? Infinity;
    if (changedAt(output) <= Math.max(sourceAt, optionsAt)) await rm(join(root, output));
  }
  const sources = all.filter((source) => watch || changedAt(outputOf(source)) === undefined);
  // Tests get dockerode as it is packaged. The packages in `LEFT_OUT` would slow down each process.
  const dockerode = 'src/systems/docker/engine/dockerode.ts';
  if (sources.includes(dockerode)) {
    await build({ ...forNode, entryPoints: [dockerode], outdir: 'out', outbase: '.' });
  }
  await build({
    entryPoints: named(
      sources.filter((source) => source !== dockerode),
      outputNameOf,
    ),
    outdir: 'out',
    loader: asText,
    format: 'cjs',
    platform: 'node',
    target: 'node24',
    supported: { 'dynamic-import': false },
    define,
    sourcemap: 'inline',
    sourcesContent: false,
  });
}
