/**
 * `node prefetch.js editor|servers` installs programs before the tests start. Otherwise several test processes would
 * download the same program at once, and each would read the package lists of Debian and conda-forge again.
 */
import { ensureCompiler } from '../mocks/redis/modules';
import { ensureUcpPrograms } from '../mocks/ucp/image';
import { ensureConsul } from './consul/binary';
import { DATABASE_IMAGES, databaseImageFile } from './databases/images';
import { minifluxImageFile } from './databases/miniflux';
import { ensureApplications, ensureSamples } from './databases/samples';
import { ensureDebianPackage } from './debian';
import { ensureEnginePrograms } from './docker/binaries';
import { ensureCompose } from './docker/compose';
import { downloadDatabases } from './docker/databaseImage';
import { ensureNameServer, ensurePodman } from './docker/podman';
import { ensureRegistry } from './docker/registry';
import { ensureChromium } from './editor/chromium';
import { ensureCodeServer } from './editor/codeServer';
import { ensureOldEtcd } from './etcd/server';
import { ensureEtcd, ensureKubernetes, ensureRuntime } from './kubernetes/programs';
import { ensureNomad } from './nomad/server';
import { ensureDownloads } from './server/downloadSite';
import { ensureServerPrograms } from './server/server';
import { ensureMc, ensureMinio } from './storage/minio';
import { ensureRcloneOf } from './storage/rclone';
import { resticImageFiles } from './storage/restic';
import { ensureSeaweed } from './storage/seaweed';
import { ensureNewerGpg } from './tools/newerGpg';
import { ensurePromtool } from './tools/promtool';
import { ensureSchedulers } from './tools/schedulers';
import { ensureShellCheck } from './tools/shellcheck';
import { ensureSqlite } from './tools/sqlite';
import { ensureWindowsNode } from './tools/windowsNode';
import { ensureContainerRoot } from './upsun/containerRoot';
import { ensureVendorCli } from './upsun/vendorCli';
import { ensureVault } from './vault/server';

type Install = () => Promise<unknown>;

const { log } = console;

const fromDebian: Install[] = [
  () => ensureEnginePrograms('installed', log),
  () => ensureConsul(log),
  () => ensureRuntime(log),
  () => ensureCompose(log),
  () => ensureRegistry(log),
  () => ensureDebianPackage('jq', 'jq', log),
  () => ensureDebianPackage('zsh', 'zsh', log),
  () => ensureDebianPackage('fish', 'fish', log),
  () => ensureDebianPackage('rclone', 'rclone', log),
  () => ensureRcloneOf('bullseye', log),
  () => ensureRcloneOf('sid', log),
  () => ensureServerPrograms(log),
  () => ensureSchedulers(log),
  ensureEtcd,
  ensureNameServer,
  ensurePromtool,
  ensureSqlite,
  ensureUcpPrograms,
  ensureCompiler,
  () => ensureShellCheck(),
  () => ensureNewerGpg(log),
  () => ensureWindowsNode(log),
  () => downloadDatabases(log),
];

const fromCondaForge: Install[] = [
  () => ensureKubernetes('newest'),
  () => ensureKubernetes('oldest'),
  () => ensureNomad('newest'),
  () => ensureNomad('oldest'),
  () => ensureNomad('beforeVariables'),
  () => ensureVault('newest'),
  () => ensureVault('oldest'),
  ensureOldEtcd,
  ensureMinio,
  ensureMc,
  ensureSeaweed,
  ensurePodman,
  resticImageFiles,
  ensureDownloads,
];

const databases: Install[] = [
  ...DATABASE_IMAGES.map((name) => () => databaseImageFile(name)),
  minifluxImageFile,
  ensureSamples,
  ensureApplications,
  ensureContainerRoot,
  ensureVendorCli,
];

/** A failure is only printed: the test that needs the program tries again, and reports it. */
async function installInTurn(installs: readonly Install[]): Promise<void> {
  for (const install of installs) await install().catch((error: unknown) => log(String(error)));
}

const queues =
  process.argv[2] === 'editor'
    ? [[() => ensureCodeServer(log)], [() => ensureChromium(log)]]
    : [fromDebian, fromCondaForge, databases];
for (const queue of queues) void installInTurn(queue);
