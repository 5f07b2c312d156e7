import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { globSync } from 'glob';
import Mocha from 'mocha';
import { repositoryRoot } from '../../programs/folders';
import { countRepeated, mayRunAgain } from '../../support/repeat';
import { collectCounts, emptyCounts, recordFailure, type TestCounts } from '../../support/reporter';

/** Runs one test for each title, which fails at its first attempt. */
function runFailing(titles: string[], retries = 0): Promise<TestCounts> {
  const suite = new Mocha.Suite('', new Mocha.Context());
  suite.retries(retries);
  for (const title of titles) {
    let attempts = 0;
    suite.addTest(new Mocha.Test(title, () => assert.ok(attempts++ > 0)));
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
    assert.equal(mayRunAgain(await runFailing(['restores a backup @repeatable'])), true);
  });

  it('is refused without the tag, and for a test that is excepted from its suite', async () => {
    for (const title of ['opens a file', 'A window @repeatable waits for the lock @once']) {
      assert.equal(mayRunAgain(await runFailing([title])), false, title);
    }
  });

  it('is refused for a whole job if one of its failures is final', async () => {
    const mixed = await runFailing(['opens a file @repeatable', 'waits for the lock']);
    assert.equal(mayRunAgain(mixed), false);
    const withoutEditor = await runFailing(['opens a file @repeatable']);
    recordFailure(withoutEditor, 'The suite', new Error('The editor did not start.'));
    assert.equal(mayRunAgain(withoutEditor), false);
  });

  it('counts as a failure if Mocha does it', async () => {
    const { failed } = await runFailing(['works'], 1);
    assert.equal(failed, 1);
  });

  it('counts the tests that a failed hook kept from running as repeated', () => {
    const counts = (passed: number, failed: number) => ({ ...emptyCounts(), passed, failed });
    assert.equal(countRepeated(counts(4, 1), counts(5, 0)), 1);
    assert.equal(countRepeated(counts(0, 1), counts(5, 0)), 5);
  });

  it('is allowed for no unit test', () => {
    const files = globSync('test/unit/**/*.ts', { cwd: repositoryRoot, absolute: true });
    const tagged = files.filter((file) => readFileSync(file, 'utf8').includes('@repeatable'));
    assert.deepEqual(tagged, []);
  });
});
