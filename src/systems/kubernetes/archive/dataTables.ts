import type { Column, Table } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import { isLog } from '../../../databases/record';
import { browseAction, restoreOnlyAction, tableOf } from '../../shared/sheetParts';
import { type DatabaseDump, dumpId, loadsOf, type StoredData, volumeId } from './storedData';

const SIZE: Column = { title: 'Size', figures: 'bytes' };
const FILES: Column = { title: 'Files', figures: 'count', dropOrder: 1 };
const IN_USE = { text: 'read while in use', tone: 'warning' } as const;
const STILL = {
  stop: 'workload stopped',
  commands: 'paused by commands',
  lock: 'database locked',
  unused: 'not in use',
};

/** The volumes and dumps with their sizes. Load commands are left out, because they can contain passwords. */
export function listData(data: StoredData | undefined) {
  const contents = new Map(data?.incremental.contents.map((one) => [one.id, one]));
  const sized = (id: string) => ({ id, bytes: contents.get(id)?.bytes ?? 0 });
  return {
    volumes: (data?.volumes ?? []).map((one) => ({
      ...sized(volumeId(one)),
      files: contents.get(volumeId(one))?.files ?? 0,
      wasInUse: one.wasInUse,
      ...defined({ pausedBy: one.pausedBy, excluded: one.excluded }),
      ...loadMarks(loadsOf(data, volumeId(one))),
    })),
    dumps: (data?.dumps ?? []).map((one) => sized(dumpId(one))),
  };
}

function loadMarks(loads: readonly DatabaseDump[]): { isLogged?: true; isDumped?: true } {
  if (loads.length === 0) return {};
  return loads.some(({ database }) => isLog(database)) ? { isLogged: true } : { isDumped: true };
}

export function dataTables(
  { volumes, dumps }: ReturnType<typeof listData>,
  isIntact: boolean,
): Table[] {
  const nameOf = (id: string) => id.slice(id.indexOf('/') + 1);
  const buttons = (id: string, folder: string) =>
    isIntact ? [browseAction(nameOf(id), folder), restoreOnlyAction(nameOf(id), id)] : [];
  const hasLeftOut = volumes.some(({ excluded }) => excluded);
  const columns = ['Claim', FILES, SIZE, 'Consistency', ...(hasLeftOut ? ['Left out'] : [])];
  const volumeRows = volumes.map(
    ({ id, files, bytes, wasInUse, isLogged, isDumped, pausedBy, excluded = [] }) => ({
      cells: [
        nameOf(id),
        files,
        bytes,
        isLogged
          ? 'database with its log'
          : isDumped
            ? 'database dumped'
            : wasInUse
              ? IN_USE
              : STILL[pausedBy ?? 'unused'],
        ...(hasLeftOut ? [excluded.join(' ')] : []),
      ],
      actions: buttons(id, id),
    }),
  );
  const dumpRows = dumps.map(({ id, bytes }) => ({
    cells: [nameOf(id), bytes],
    actions: buttons(id, id.slice(0, id.lastIndexOf('/'))),
  }));
  return [
    { ...tableOf('volume', columns, volumeRows), sortBy: 0 },
    { ...tableOf('dump', ['Dump', SIZE], dumpRows), sortBy: 0 },
  ];
}
