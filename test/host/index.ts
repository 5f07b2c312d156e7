import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { globSync } from 'glob';
import Mocha from 'mocha';
import { stopSharedServers } from '../programs/sharing';
import { collectCounts, emptyCounts, recordFailure, type TestCounts } from '../support/reporter';
import { takeBreaches } from '../support/editor/textRules';

/** Runs the suite's test files in the extension host, and writes the output and the counts to files. */
export async function run(): Promise<void> {
  const report = process.env['CLUSTER_BACKUP_TEST_REPORT'];
  const suite = process.env['CLUSTER_BACKUP_TEST_SUITE'];
  // Optional filters: by title, like mocha's `--grep`, or by files with commas between them.
  const grep = process.env['CLUSTER_BACKUP_TEST_GREP'];
  const only = process.env['CLUSTER_BACKUP_TEST_FILE']?.split(',');
  if (report === undefined || suite === undefined) {
    throw new Error('CLUSTER_BACKUP_TEST_REPORT and CLUSTER_BACKUP_TEST_SUITE say what to do');
  }
  const print = (...args: unknown[]): void => {
    appendFileSync(`${report}.txt`, `${format(...args)}\n`);
  };
  // The launcher waits for this file to know that the tests have started.
  writeFileSync(`${report}.txt`, '');
  const saveCounts = (counts: TestCounts): void => {
    writeFileSync(report, JSON.stringify(counts));
  };

  try {
    // The console belongs to the editor's log; the report goes to a file.
    Mocha.reporters.Base.consoleLog = print;
    const mocha = new Mocha({
      ui: 'bdd',
      timeout: 120_000,
      color: false,
      forbidOnly: process.env['CI'] !== undefined,
      ...(grep === undefined ? {} : { grep }),
    });
    // Reported at the end, because a hook that fails after a test would stop all other tests.
    mocha.suite.afterAll('short notifications and dialogs', () => {
      assert.equal(takeBreaches().join('\n'), '');
    });
    mocha.suite.afterAll(stopSharedServers);
    const folder = join(__dirname, suite);
    for (const file of globSync('**/*.test.js', { cwd: folder }).sort()) {
      const path = join(folder, file);
      if (only === undefined || only.some((name) => path.endsWith(name))) mocha.addFile(path);
    }
    await new Promise<void>((resolve) => {
      const runner = mocha.run(() => {
        saveCounts(counts);
        resolve();
      });
      const counts = collectCounts(runner);
    });
  } catch (error) {
    print('The tests could not be run:', error);
    const counts = emptyCounts();
    recordFailure(counts, `The ${suite} suite`, error);
    saveCounts(counts);
  }
}
