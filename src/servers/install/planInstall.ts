import { VERSION } from '../../core/version';
import { versionProblem } from '../../restic/output';
import { type Build, readBuild } from '../../runtime/program/build';
import {
  type Download,
  type Machine,
  nodeDownload,
  resticDownload,
  siteOf,
} from '../../runtime/program/downloads';
import { installErrors } from '../../runtime/program/errors';
import { PROGRAM_FOLDER } from '../../host/environment/userFolders';
import { compareVersions } from '../../core/util/versions';
import type { ServerLogin } from '../login';
import { compareWithOwnVersion } from '../protocol';
import { serverScript } from '../serverScript';
import look from './look.sh';

/** As `engines.node` in package.json. */
const OLDEST_NODE = '26.0.0';

const PLATFORMS = new Map<string, Machine['platform']>([
  ['Linux', 'linux'],
  ['Darwin', 'darwin'],
]);
const PROCESSORS = new Map<string, Machine['arch']>([
  ['x86_64', 'x64'],
  ['aarch64', 'arm64'],
  ['arm64', 'arm64'],
]);

export interface InstallPlan {
  /** What will be done, as sentences. Empty if the server needs nothing. */
  lines: string[];
  /** The version that the server has, if that starts. */
  version?: string | undefined;
  build?: Build | undefined;
  node?: Download | undefined;
  restic?: Download | undefined;
}

/**
 * Finds out what a server needs, for a first installation or an update. A newer version is never replaced.
 *
 * @param distFolder contains this program's `cli.js`
 * @param keepsFitting a version that this one can connect to stays as it is
 * @throws `server.*`, `install.noBuild`, `install.failed`
 */
export async function planInstall(
  login: ServerLogin,
  distFolder: string,
  { keepsFitting = false } = {},
): Promise<InstallPlan> {
  // The image of a pod decides what it has.
  if (login.address.program === 'kubectl') return { lines: [] };
  const { output } = await login.run(serverScript([look]));
  // Not during the login: if that fails, the command ends, and takes reads that go on for a disconnected share.
  const own = await readBuild(distFolder);
  const fact = (name: string) =>
    new RegExp(`^${name}=([\\w .+-]{0,80})`, 'm').exec(output)?.[1] ?? '';
  const [version, installed] = [fact('version'), fact('build')];
  const order = compareVersions(installed || version, VERSION);
  // Installed in another way, and by someone who has chosen what it needs.
  if (installed === '' && order >= 0 && fact('connects') === 'yes') return { lines: [] };

  const starts = version !== '';
  if (keepsFitting && starts && fact('connects') === 'yes' && compareWithOwnVersion(version) === 0)
    return { lines: [] };
  const build = order > 0 || (starts && installed === own.name) ? undefined : own;
  const needsNode =
    (build !== undefined || !starts) && compareVersions(fact('node'), OLDEST_NODE) < 0;
  const [platform, arch] = [PLATFORMS.get(fact('system')), PROCESSORS.get(fact('processor'))];
  const machine = platform && arch && { platform, arch };
  const hasMusl = Number(fact('musl')) > 0;
  if (needsNode && (machine === undefined || hasMusl))
    throw installErrors.noBuild({
      message: `The server ${login.server.name} needs Node.js ${OLDEST_NODE} or later, which can't be downloaded for ${fact('system')}${hasMusl ? ' with musl' : ''} on ${fact('processor')}.`,
    });
  const missing = ['tar', 'gzip'].filter((tool) => fact(tool) === 'missing').join(' and ');
  if (missing !== '' && (build !== undefined || needsNode))
    throw installErrors.failed({
      message: `The server ${login.server.name} lacks ${missing}, so nothing can be unpacked there.`,
      next: `Install ${missing} with the server's package manager, and try again.`,
    });
  const { env } = login.options;
  const node = machine && needsNode ? nodeDownload(machine, env) : undefined;
  const restic =
    machine && versionProblem(fact('restic')) !== undefined
      ? resticDownload(machine, env)
      : undefined;
  const action =
    starts && order < 0
      ? `Update Cluster Backup from ${version} to ${VERSION}`
      : `Install Cluster Backup ${VERSION}`;
  const lines = [
    ...(build ? [`${action} in ~/${PROGRAM_FOLDER}.`] : []),
    ...[node, restic].flatMap((one) =>
      one
        ? `Download ${one.title} from ${siteOf(one)}, verify it, and install it only for Cluster Backup.`
        : [],
    ),
  ];
  return { lines, version: version || undefined, build, node, restic };
}
