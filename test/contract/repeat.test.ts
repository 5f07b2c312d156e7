import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'glob';
import Mocha from 'mocha';
import { repositoryRoot } from '../programs/folders';
import { countRepeated, filesToRepeat } from '../support/repeat';
import { collectCounts, recordFailure } from '../support/reporter';
import type { TestCounts } from '../support/reporter';

const built = (name: string) => `out/test/${name}.test.js`;
const JOURNEY = 'e2e/files';

/** Runs one test for each entry, which fails at its first attempt. */
function runFailing(tests: [file: string, title: string][], retries = 0): Promise<TestCounts> {
  const suite = new Mocha.Suite('', new Mocha.Context());
  suite.retries(retries);
  for (const [file, title] of tests) {
    let attempts = 0;
    const test = new Mocha.Test(title, () => assert.ok(attempts++ > 0));
    suite.addTest(test);
    test.file = join(repositoryRoot, built(file));
  }
  const runner = new Mocha.Runner(suite);
  const counts = collectCounts(runner);
  return new Promise((resolve) => runner.run(() => resolve(counts))).then(() => {
    runner.dispose();
    return counts;
  });
}

describe('Running a failed test again', () => {
  it('is allowed for tagged tests', async () => {
    const files = [JOURNEY, 'integration/swarm/roundTrip'];
    const counts = await runFailing(files.map((file) => [file, 'restores a backup @repeatable']));
    assert.deepEqual(filesToRepeat(counts), files.map(built));
  });

  it('is refused without the tag, and for a test that is excepted from its suite', async () => {
    for (const title of ['opens a file', 'A window @repeatable waits for the lock @once']) {
      assert.deepEqual(filesToRepeat(await runFailing([[JOURNEY, title]])), [], title);
    }
  });

  it('is refused for a whole step if one of its failures is final', async () => {
    const mixed = await runFailing([
      [JOURNEY, 'opens a file @repeatable'],
      [JOURNEY, 'waits for the lock'],
    ]);
    assert.deepEqual(filesToRepeat(mixed), []);
    const withoutFile = await runFailing([[JOURNEY, 'opens a file @repeatable']]);
    recordFailure(withoutFile, 'The suite', new Error('The editor did not start.'));
    assert.deepEqual(filesToRepeat(withoutFile), []);
  });

  it('counts as a failure if Mocha does it', async () => {
    const { failed } = await runFailing([['unit/text/table', 'works']], 1);
    assert.equal(failed, 1);
  });

  it('counts the tests that a failed hook kept from running as repeated', () => {
    assert.equal(countRepeated({ passed: 4, failedTitles: ['a test'], ms: 0 }, 5), 1);
    assert.equal(countRepeated({ passed: 0, failedTitles: ['a hook'], ms: 0 }, 5), 5);
  });

  it('is allowed for no unit test', () => {
    const files = globSync('test/unit/**/*.ts', { cwd: repositoryRoot, absolute: true });
    const tagged = files.filter((file) => readFileSync(file, 'utf8').includes('@repeatable'));
    assert.deepEqual(tagged, []);
  });
});
