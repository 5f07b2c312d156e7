import { rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupFile } from '../../../src/core/model/model';
import { CLI } from '../../integration/cli/support/cliWorkspace';
import { temporaryFolder } from '../../programs/folders';
import type { Members } from '../../programs/hashicorp/members';
import { startNomad } from '../../programs/nomad/server';
import { startVault } from '../../programs/vault/server';
import { entryFor } from '../../support/hashicorp/entry';
import { fillNomad, fillVault } from '../../support/hashicorp/fill';
import { type BenchRow, type Measured, measureCommand, memory, sideBySide } from '../measure';

const TURNS = 3;
const MEGABYTES = 100;

const PRODUCTS = {
  nomad: {
    what: 'Back up 100 MB of Nomad',
    memoryRow: 'Back up 100 MB of Nomad: memory',
    start: startNomad,
    fill: fillNomad,
    save: 'operator snapshot save',
  },
  vault: {
    what: 'Back up 100 MB of Vault',
    memoryRow: 'Back up 100 MB of Vault: memory',
    start: startVault,
    fill: fillVault,
    save: 'operator raft snapshot save',
  },
};
type System = keyof typeof PRODUCTS;

export const parts = { nomad: () => backupRows('nomad'), vault: () => backupRows('vault') };

export async function bench(): Promise<BenchRow[]> {
  return [...(await parts.nomad()), ...(await parts.vault())];
}

/** Compares an encrypted backup with the vendor's command, on the same real server. */
async function backupRows(system: System): Promise<BenchRow[]> {
  const { what, memoryRow, start, fill, save } = PRODUCTS[system];
  const cluster = await start();
  try {
    await fill(cluster, MEGABYTES);
    const { floor, ours } = await sideBySide(
      () => saveWithVendor(cluster, save),
      () => backUp(system, cluster),
      TURNS,
    );
    return [
      {
        what,
        floor: `${system} ${save}`,
        floorValue: floor.ms,
        ours: ours.ms,
        unit: 'ms',
        atMost: 1.3,
      },
      memory(memoryRow, ours),
    ];
  } finally {
    await cluster.stop();
  }
}

async function saveWithVendor(cluster: Members, command: string): Promise<Measured> {
  const file = join(cluster.folder, 'saved.snap');
  const env = { ...cluster.env(), HOME: cluster.folder };
  const run = await measureCommand(cluster.program, [...command.split(' '), file], env);
  await checkSize(file);
  await rm(file);
  return run;
}

async function backUp(system: System, cluster: Members): Promise<Measured> {
  const home = await temporaryFolder('bench');
  try {
    const { entry, env } = entryFor(system, cluster);
    await writeFile(
      join(home.path, 'cluster-backup.jsonc'),
      JSON.stringify({ clusters: { prod: entry } }),
    );
    const run = await measureCommand(process.execPath, [CLI, '--json', 'backup', 'prod'], {
      ...env,
      CLUSTER_BACKUP_HOME: home.path,
      HOME: home.path,
    });
    await checkSize((JSON.parse(run.out) as { backup: BackupFile }).backup.path);
    return run;
  } finally {
    await home.remove();
  }
}

async function checkSize(file: string): Promise<void> {
  const { size } = await stat(file);
  if (size < MEGABYTES * 1e6) throw new Error(`${file} has only ${size} bytes.`);
}
