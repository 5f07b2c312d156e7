import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import Mocha from 'mocha';
import { repositoryRoot } from '../programs/folders';
import { REPEATABLE, countRepeated, filesToRepeat, mayRepeat } from '../support/repeat';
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
  it('is allowed for a journey, and for a listed test of a real server', async () => {
    const files = [JOURNEY, 'integration/swarm/roundTrip'];
    const counts = await runFailing(files.map((file) => [file, 'restores a backup']));
    assert.deepEqual(filesToRepeat(counts), files.map(built));
  });

  it('is refused for unit, contract, lock, crash and concurrency tests, and for a new file', () => {
    for (const file of [
      'unit/vault/folderVault',
      'contract/docs',
      'integration/consul/contract',
      'integration/vault/processes',
      'integration/swarm/crash',
      'integration/swarm/backup/concurrent',
      'integration/swarm/somethingNew',
    ]) {
      assert.equal(mayRepeat(built(file), 'works'), false, file);
    }
  });

  it('is refused for a lock, crash or concurrency test in a listed file', () => {
    for (const title of ['waits for the lock', 'is killed', 'survives a crash', 'two at once']) {
      assert.equal(mayRepeat(built(JOURNEY), title), false, title);
    }
  });

  it('is refused for a whole step if one of its failures is final', async () => {
    const mixed = await runFailing([
      [JOURNEY, 'opens a file'],
      [JOURNEY, 'waits for the lock'],
    ]);
    assert.deepEqual(filesToRepeat(mixed), []);
    const withoutFile = await runFailing([[JOURNEY, 'opens a file']]);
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

  it('is allowed only for files and folders that exist', () => {
    const exists = (start: string) =>
      existsSync(join(repositoryRoot, 'test', start.replace(/\.test$/, '.test.ts')));
    assert.deepEqual(
      REPEATABLE.filter((start) => !exists(start)),
      [],
    );
  });
});
