import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runApt } from './downloads';
import { temporaryFolder } from './folders';
import { plainEnvironment, run } from './processes';

const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
const listsOfSuites = new Map<string, Promise<string[]>>();

/**
 * Unpacks packages of another Debian release into `folder`/root. Installs nothing, and does not change the machine's
 * package sources.
 *
 * @param suite name of the release, such as `bullseye`
 * @returns the root folder of the unpacked files
 */
export async function unpackFromSuite(
  suite: string,
  packages: readonly string[],
  folder: string,
): Promise<string> {
  const env = plainEnvironment();
  const lists = listsOfSuites.get(suite) ?? downloadLists(suite);
  listsOfSuites.set(suite, lists);
  lists.catch(() => listsOfSuites.delete(suite));
  const aptOptions = await lists;
  await mkdir(folder, { recursive: true });
  await runApt([...aptOptions, 'download', ...packages], folder);
  const files = (await readdir(folder)).filter((name) => name.endsWith('.deb'));
  if (files.length !== packages.length) {
    throw new Error(`Wanted ${packages.join(', ')}, got ${files.join(', ')}`);
  }
  const root = join(folder, 'root');
  for (const file of files) await run('dpkg', ['-x', join(folder, file), root], { env });
  return root;
}

/** Downloads the package lists of a release, and returns the options with which apt uses them. */
async function downloadLists(suite: string): Promise<string[]> {
  const { path: folder } = await temporaryFolder('apt');
  await mkdir(join(folder, 'lists', 'partial'), { recursive: true });
  await mkdir(join(folder, 'cache', 'archives', 'partial'), { recursive: true });
  const source = `deb [signed-by=${keyring}] ${await findDebianMirror()} ${suite} main\n`;
  await writeFile(join(folder, 'sources.list'), source);
  const aptOptions = [
    ['Dir::Etc::sourcelist', join(folder, 'sources.list')],
    ['Dir::Etc::sourceparts', '-'],
    ['Dir::State::Lists', join(folder, 'lists')],
    ['Dir::Cache', join(folder, 'cache')],
    // Translated descriptions are almost as large as the list of packages.
    ['Acquire::Languages', 'none'],
    // The folder belongs to the current user, so apt's own user can't write to it.
    ['APT::Sandbox::User', 'root'],
  ].flatMap(([name, value]) => ['-o', `${name ?? ''}=${value ?? ''}`]);
  await runApt([...aptOptions, 'update']);
  return aptOptions;
}

/** Returns the Debian mirror that this machine uses, as a nearby mirror is faster than a fixed one. */
export async function findDebianMirror(): Promise<string> {
  const targets = await run(
    'apt-get',
    ['indextargets', '--format', '$(SITE)', 'Created-By: Packages'],
    { env: plainEnvironment() },
  );
  const site = targets.split('\n').find((line) => line.replace(/\/$/, '').endsWith('/debian'));
  if (site === undefined) throw new Error('The package sources name no Debian mirror');
  return site;
}
