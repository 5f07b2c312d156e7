import assert from 'node:assert/strict';
import type { ClusterEntry } from '../../../src/runtime/cluster/clusterEntry';
import { backupOfFile, type StoredBackup } from '../../../src/core/backups/backup';
import type { ClusterConfig } from '../../../src/core/config/parse';
import type { BackupFile, Manifest } from '../../../src/core/model/model';
import { systemById } from '../../../src/systems/registry';

/** Returns a cluster of a real type, as the views get it. */
export function sampleEntry(
  system: string,
  config: Partial<ClusterConfig> = {},
  backups: StoredBackup[] = [],
): ClusterEntry {
  const definition = systemById(system) ?? assert.fail(system);
  const listing = { backups, vanished: [], unknown: [], listed: true, awaitsCopies: false };
  return {
    key: 'prod',
    config: { name: 'prod', system, connection: {}, encryption: 'none', ...config },
    definition: { ...definition, secretBinding: () => 'https://example.com' },
    health: { state: 'unknown' },
    warnings: [],
    judged: { name: 'prod', key: 'prod' },
    ...listing,
  } as unknown as ClusterEntry;
}

/** Returns a verified backup in a backup folder. */
export function sampleBackup(
  fields: Partial<Manifest> = {},
  state: BackupFile['state'] = 'present',
): StoredBackup {
  const { created = '2026-05-03T10:00:00Z' } = fields;
  const manifest: Manifest = {
    version: 1,
    id: '01ARZ3NDEKTSV4RRFFQ69G5FAV',
    cluster: 'prod',
    system: { kind: 'any' },
    format: 'any',
    file: 'one.snap',
    origin: { kind: 'manual' },
    created,
    finished: created,
    bytes: 1000,
    sha256: { stored: '0'.repeat(64) },
    encryption: { kind: 'none' },
    verification: { at: created, by: 'test', result: 'ok' },
    ...fields,
  };
  return backupOfFile({ manifest, path: '/backups/one.snap', state });
}
