import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { excludePatterns } from '../../../../src/restic/patterns';
import { matchesPatterns } from '../../../../src/systems/shared/pathPatterns';
import { temporaryFolder } from '../../../programs/folders';
import { run } from '../../../programs/processes';
import { ensureRestic } from '../../../programs/storage/restic';
import { testsAllCrashes } from '../../../support/crash/points';

const FILES = ['/a/a/b', '/a/a/x.log', '/a/b', '/a/[a]', '/b/a', '/b/b/a', '/b/x.log/a', '/x.log'];
const USUAL = [['*.log'], ['/a/a'], ['b/'], ['a/b'], ['/b/**'], ['\\[a\\]'], ['*.log', '!/x.log']];

const part = fc.constantFrom('a', 'b', '*', '**', '?', '*.log', '[!a]', '[a-b]', '[', '.', '\\[a]');
const pattern = fc
  .tuple(
    fc.constantFrom('', '', '!'),
    fc.constantFrom('', '/'),
    fc.array(part, { minLength: 1, maxLength: 3 }),
    fc.constantFrom('', '/'),
  )
  .map(([sign, root, parts, end]) => sign + root + parts.join('/') + end);

describe('Patterns that are translated for restic', () => {
  it('exclude the same files as usual patterns, and never more than any', async () => {
    const restic = await ensureRestic();
    const folder = await temporaryFolder('patterns');
    const top = join(folder.path, 'files');
    const lists = [
      ...USUAL,
      ...(await fc.sample(fc.array(pattern, { minLength: 1, maxLength: 3 }), {
        numRuns: testsAllCrashes() ? 1500 : 100,
      })),
    ];
    const cases = lists.map((patterns, at) => ({ patterns, root: `${top}/${at}` }));
    for (const path of cases.flatMap(({ root }) => FILES.map((file) => root + file))) {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, '');
    }
    const excludes = cases.flatMap(({ root, patterns }) => excludePatterns(root, patterns));
    const env = { RESTIC_REPOSITORY: join(folder.path, 'repository'), RESTIC_PASSWORD: 'made up' };
    await run(restic, ['init'], { env });
    const args = ['backup', '--no-cache', '--dry-run', '--json', '-vv', top];
    const output = await run(restic, [...args, ...excludes.map((one) => `--exclude=${one}`)], {
      env,
    });
    await folder.remove();

    const stored = new Set(Array.from(output.matchAll(/"item":"(.*?)"/g), ([, item]) => item));
    for (const { patterns, root } of cases) {
      const wanted = FILES.filter((file) => !matchesPatterns(patterns)(file, false));
      const compared = USUAL.includes(patterns) ? FILES : wanted;
      assert.deepEqual(
        compared.filter((file) => stored.has(root + file)),
        wanted,
        patterns.join(' '),
      );
    }
  });
});
