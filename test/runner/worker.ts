/** A process that runs one test file after the other, so that they share loaded modules and running servers. */
import Mocha from 'mocha';
import { stopSharedServers } from '../programs/sharing';
import { testsAllCrashes } from '../support/crash/points';
import { useQuickPassphrases } from '../support/quickPassphrases';
import { collectCounts, emptyCounts, recordFailure, type TestCounts } from '../support/reporter';
import { mochaHooks } from '../support/setup';

interface FileRequest {
  file: string;
  timeoutSeconds: number;
  exceptTag: string | undefined;
}
export type WorkerRequest = FileRequest | 'end';

/** Their tests are about clusters' data and commands. The other suites, and all processes, derive keys as for users. */
const WITH_QUICK_PASSPHRASES = [
  'cli',
  'compose',
  'consul',
  'databases',
  'dcos',
  'etcd',
  'incremental',
  'kubernetes',
  'nomad',
  'swarm',
  'ucp',
  'upsun',
  'vault',
];

// The processes that tests fork must not inherit this one's flags for V8.
process.execArgv = [];

const [, , suite = ''] = process.argv;
if (WITH_QUICK_PASSPHRASES.includes(suite) && !testsAllCrashes()) useQuickPassphrases();

async function runFile({ file, timeoutSeconds, exceptTag }: FileRequest): Promise<TestCounts> {
  const mocha = new Mocha({
    timeout: timeoutSeconds * 1000,
    forbidOnly: true,
    rootHooks: { afterEach: mochaHooks.afterEach },
  });
  if (exceptTag !== undefined) mocha.fgrep(exceptTag).invert();
  try {
    return await new Promise<TestCounts>((resolve) => {
      const counts = collectCounts(mocha.addFile(file).run(() => resolve(counts)));
    });
  } catch (error) {
    const counts = emptyCounts();
    recordFailure(counts, `Loading ${file}`, error);
    return counts;
  } finally {
    mocha.dispose();
  }
}

async function handle(request: WorkerRequest): Promise<void> {
  if (request !== 'end') {
    process.send?.(await runFile(request));
    return;
  }
  await stopSharedServers();
  // A failed test may have left a server open.
  process.exit();
}

process.on('message', (request: WorkerRequest) => void handle(request));
process.on('disconnect', () => process.exit(1));
