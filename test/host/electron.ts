import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runTests } from '@vscode/test-electron';
import { bareSettings } from '../programs/editor/codeServer';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { windowEnvironment } from '../support/machines/isolation';
import type { TestCounts } from '../support/reporter';
import { type Suite, runSuites } from './suites';

/** The same suites in the desktop VS Code, where it can be downloaded. */
async function runSuite(suite: Suite): Promise<TestCounts> {
  const folder = await temporaryFolder(`desktop-${suite}`);
  const workspace = join(folder.path, 'workspace');
  const userData = join(folder.path, 'user');
  const report = join(folder.path, 'report.json');
  await mkdir(workspace);
  await mkdir(join(userData, 'User'), { recursive: true });
  await writeFile(
    join(userData, 'User', 'settings.json'),
    JSON.stringify({ ...bareSettings, 'security.workspace.trust.startupPrompt': 'never' }),
  );
  const version = process.env['CLUSTER_BACKUP_VSCODE_VERSION'];
  try {
    await runTests({
      ...(version === undefined ? {} : { version }),
      extensionDevelopmentPath: repositoryRoot,
      extensionTestsPath: join(repositoryRoot, 'out', 'test', 'host', 'index.js'),
      extensionTestsEnv: {
        ...(await windowEnvironment(folder.path)),
        CLUSTER_BACKUP_TEST_REPORT: report,
        CLUSTER_BACKUP_TEST_SUITE: suite,
        CLUSTER_BACKUP_TEST_FOLDER: folder.path,
      },
      launchArgs: [
        workspace,
        '--user-data-dir',
        userData,
        '--extensions-dir',
        join(folder.path, 'extensions'),
        '--disable-extensions',
        ...(suite === 'trusted' ? ['--disable-workspace-trust'] : []),
        ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      ],
    });
    process.stdout.write(await readFile(`${report}.txt`, 'utf8'));
    return JSON.parse(await readFile(report, 'utf8')) as TestCounts;
  } finally {
    await folder.remove();
  }
}

void runSuites("In the desktop's extension host", runSuite);
