import { walkerOfChecker } from '../../../core/contents/checkedWalk';
import type { Description, ReadBackup, SnapshotFormat } from '../../../core/ports';
import type { Column, Sheet } from '../../../core/model/sheet';
import { FACT } from '../../../core/model/backupFacts';
import {
  browseAction,
  damagedNotice,
  figure,
  restoreOnlyAction,
  tableOf,
  verifiedNotice,
} from '../../shared/sheetParts';
import { ExportChecker } from './checker';
import { EXPORT_KIND } from './formatInfo';

export const upsunFormat: SnapshotFormat<ExportChecker> = {
  ...EXPORT_KIND,
  checker: () => new ExportChecker(),
  walker: (visitor) => walkerOfChecker(new ExportChecker(), visitor),
  describe: describeExport,
};

function describeExport(
  { reader: { head, failed } }: ExportChecker,
  { error, report }: ReadBackup,
): Description {
  const { contents = [], variables = [], created, project, environment, commit } = head ?? {};
  const rowsOf = (kind: 'dump' | 'mount') =>
    contents
      .filter(({ id }) => id.startsWith(kind) && !failed.includes(id))
      .map(({ id }) => {
        const { files = 0, tables = files, bytes = 0 } = report.amounts?.[id] ?? {};
        const name = id.slice(kind.length + 1);
        const actions = [
          kind === 'mount' && browseAction(name, id),
          restoreOnlyAction(name, `${kind}/${name}`),
        ];
        return { cells: [name, tables, bytes], actions };
      });
  const columns = (counted: string): Column[] => [
    { title: 'Name' },
    { title: counted, figures: 'count' },
    { title: 'Size', figures: 'bytes' },
  ];
  const variableRows = variables.map(({ name, level, value }) => ({
    cells: [name, level, value === undefined ? 'not stored' : 'stored'],
  }));
  const sheet: Sheet = {
    title: EXPORT_KIND.title,
    verdict: error ? damagedNotice(error) : verifiedNotice('All its checksums match.'),
    figures: Object.entries(report.counts).map(([noun, count]) =>
      figure(count, noun.toLowerCase()),
    ),
    facts: [
      [FACT.created, created, { as: 'time' }],
      ['Project', project],
      ['Environment', environment],
      ['Deployed commit', commit],
    ],
    tables: [
      tableOf('dump', columns('Tables'), rowsOf('dump')),
      tableOf('mount', columns('Files'), rowsOf('mount')),
      tableOf('variable', ['Name', 'Level', 'Value'], variableRows),
    ],
  };
  return {
    sheet,
    browsable: true,
    exposes: 'its databases, files and variables',
    document: { product: EXPORT_KIND, created, project, environment, commit, contents },
  };
}
