import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../../programs/folders';
import { printedBlock, printedSection, withValues } from '../../../support/printedCommands';
import { outputSchemas } from './outputSchemas';
import { CliWorkspace } from './cliWorkspace';

/**
 * Adds `--yes`, as nobody can type the confirmation. With NETWORK_PID, the program runs in the network of that process.
 * A plain "repair CLUSTER" exits with 4 if it lists a problem, which the next commands solve.
 */
const PROGRAM = `cluster-backup() {
  case "$*" in restore*|init*--from*|*--step*) set -- "$@" --yes;; esac
  \${NETWORK_PID:+nsenter -t "$NETWORK_PID" --net} "$NODE" "$SCRIPT" "$@" ||
    { code=$?; [ "$code $1 $#" = "4 repair 2" ] || return "$code"; }
}`;

/** Returns the section of a page in docs/ from a heading to the next one. */
export async function sectionOf(page: string, title: string): Promise<string> {
  const text = await readFile(join(repositoryRoot, 'docs', page), 'utf8');
  const section = text.split(/^#+ /m).find((part) => part.startsWith(`${title}\n`));
  assert.ok(section !== undefined, title);
  return section;
}

/** Runs commands in a shell, with the page's example values replaced, and returns their output. */
export async function runPrinted(
  at: CliWorkspace,
  commands: readonly string[],
  values: Readonly<Record<string, string>> = {},
): Promise<string> {
  assert.ok(commands.length > 0);
  const script = withValues(commands.join('\n'), values);
  const { stdout, stderr } = await promisify(execFile)('bash', ['-ec', `${PROGRAM}\n${script}`], {
    cwd: at.folder,
    env: at.environment({ NODE: process.execPath, SCRIPT: at.script }),
  });
  return stdout + stderr;
}

/** Returns the ID of the newest safety backup in the output of `list`. */
export function safetyBackupIn(list: string): string {
  return /\b([0-9A-Z]{6,})\b.*Safety/.exec(list)?.[1] ?? assert.fail(list);
}

interface Disaster {
  folder: string;
  cluster:
    | { system: 'consul'; address: string }
    | { system: 'nomad'; address: string }
    | { system: 'swarm' | 'ucp'; host: string }
    | { system: 'kubernetes'; kubeconfig: string };
  /** Address of an empty location. */
  copies: string;
  env?: Record<string, string>;
  /** Deletes data in the cluster. */
  lose: () => Promise<unknown>;
  assertRestored: () => Promise<void>;
}

/** Loses the backup folder, then the machine, and follows the manual each time. */
export async function followDisasterRecovery(disaster: Disaster): Promise<void> {
  const { folder, cluster, copies, lose, assertRestored } = disaster;
  const env = { ...disaster.env, PASSPHRASE: 'a passphrase for tests' };
  const old = new CliWorkspace(join(folder, 'old'), env);
  const prod = { ...cluster, copies: [copies], encryption: { passphrase: { env: 'PASSPHRASE' } } };
  await old.configure({ prod, staging: prod });
  const { id } = outputSchemas.create.parse(await old.json(['backup', 'prod'])).backup.manifest;
  await old.json(['backup', 'staging']);

  await rm(old.backupFolder, { recursive: true });
  await lose();
  const printed = await runPrinted(old, [
    printedSection('docs/disaster-recovery.md', 'Lost backup folder', { '7f3k2a': id.slice(-6) }),
  ]);
  assert.match(printed, /Using the copies at/);
  assert.match(printed, /prod: 1 backup downloaded[^]*staging: 1 backup downloaded/);
  await assertRestored();

  await rm(old.folder, { recursive: true });
  await lose();
  const bare = new CliWorkspace(join(folder, 'new'), { ...env, CLUSTER_BACKUP_CONFIG: '' });
  await mkdir(bare.folder);
  const early = await bare.run(['restore', 'prod', '--to', 'prod', '--dry-run']);
  assert.match(early.err, /init\s+--from/);
  await runPrinted(bare, [recoveryOf(cluster)], { 's3://BUCKET/PREFIX': copies });
  await assertRestored();
}

function recoveryOf(cluster: Disaster['cluster']): string {
  switch (cluster.system) {
    case 'consul':
      return printedBlock('docs/disaster-recovery.md', 'Consul', {
        'http://10.0.0.1:8500': cluster.address,
      });
    case 'nomad':
      return printedBlock('docs/disaster-recovery.md', 'Nomad', {
        'http://10.0.0.1:4646': cluster.address,
      });
    case 'kubernetes':
      return printedBlock('docs/disaster-recovery.md', 'Kubernetes', {
        'new-cluster.yaml': cluster.kubeconfig,
      });
    case 'swarm':
      return printedBlock('docs/disaster-recovery.md', 'Docker Swarm', {
        'ssh://root@10.0.0.1': cluster.host,
      });
    case 'ucp':
      return printedBlock('docs/disaster-recovery.md', 'UCP and MKE', {
        'ssh://root@10.0.0.1': cluster.host,
      });
  }
}
