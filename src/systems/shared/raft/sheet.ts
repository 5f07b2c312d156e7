import type { ReadBackup, SnapshotReport } from '../../../core/ports';
import type { Fact, Notice, Row, Table } from '../../../core/model/sheet';
import { FACT } from '../../../core/model/backupFacts';
import { countText } from '../../../text/figures';
import { damagedNotice, sizeTable, tableOf, verifiedNotice } from '../sheetParts';

export function verdictNotice(
  { report, error }: ReadBackup,
  checked = 'The archive is intact: every checksum matches',
): Notice {
  if (error !== undefined) return damagedNotice(error, readablePartText(report));
  const records = countRecords(report);
  const decoded = records === 1 ? 'its one record was' : `all ${countText(records)} records were`;
  if (report.notUnderstood !== undefined) return verifiedNotice(`${checked}.`);
  return verifiedNotice(`${checked}, and ${decoded} decoded.`);
}

function countRecords({ stats = [] }: SnapshotReport): number {
  return stats.reduce((sum, { count }) => sum + count, 0);
}

/** Describes how much of a damaged snapshot could be read. */
function readablePartText(report: SnapshotReport): string {
  const records = countRecords(report);
  if (records === 0)
    return report.identity.id === undefined ? 'nothing.' : 'the ID of the snapshot, but no data.';
  const read = records === 1 ? 'entry' : `${countText(records)} entries`;
  return `the first ${read} of the snapshot. What is shown was read before the damage.`;
}

export function identityFacts({ identity }: SnapshotReport): Fact[] {
  return [
    [FACT.created, identity.time, { as: 'time' }],
    [FACT.snapshot, identity.id, { as: 'code' }],
    [FACT.raftIndex, identity.index],
    [FACT.raftTerm, identity.term],
    [FACT.formatVersion, identity.formatVersion],
  ];
}

export function recordTypesTable({ stats = [] }: SnapshotReport): Table {
  const rows = stats.map(({ name, count, sum }) => ({ cells: [name, count, sum] }));
  return { ...sizeTable('type', ['Record type', 'Count'], rows), title: 'Record types', sortBy: 2 };
}

export function serversTable({ servers = [] }: SnapshotReport): Table {
  const rows = servers.map(({ id, address, voter }): Row => ({
    cells: [{ text: address, as: 'code' }, { text: id, as: 'code' }, voter ? 'Voter' : 'Non-voter'],
  }));
  const title = 'Servers in its configuration';
  return { ...tableOf('server', ['Address', 'Node ID', 'Suffrage'], rows), title };
}
