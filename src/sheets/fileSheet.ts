import { takenAtOf, toPolicyBackup } from '../core/backups/policyBackup';
import { flawsOf } from '../core/protection/flaws';
import type { InspectedFile } from '../core/ports';
import { applicableEntries, type Fact, factsWithValues, type Sheet } from '../core/model/sheet';
import { tablesTable } from './databases';
import { sizeFacts } from './rows/sizeFacts';
import { FACT } from '../core/model/backupFacts';
import {
  type BackupContext,
  backupFacts,
  backupSheet,
  damagedCopyNotices,
  encryptionFact,
  needNotices,
  startedNotices,
  withFlaws,
} from './backup';

/** A format notes its time some seconds after the start of the backup, which is what lists and plans show. */
function withListedTime(fact: Fact, takenAt: string | undefined): Fact {
  const [name, time] = fact;
  const isLater = name === FACT.created && Date.parse(String(time)) > Date.parse(takenAt ?? '');
  return isLater ? [name, takenAt, { as: 'time' }] : fact;
}

/** Builds the sheet of a file that was just read. Its contents take precedence over its manifest. */
export function fileSheet(file: InspectedFile, context: BackupContext = {}): Sheet {
  const { sheet, backup, verification, error } = file;
  const versionText = `by version ${verification?.by ?? ''}`;
  const facts: Fact[] = [
    ...factsWithValues(sheet.facts).map((fact) =>
      withListedTime(fact, backup && takenAtOf(backup.manifest)),
    ),
    ...(backup?.manifest.incremental
      ? sizeFacts(backup.manifest)
      : [[FACT.size, file.size, { as: 'bytes' }] satisfies Fact]),
    encryptionFact(file.encryption, file.exposes),
    [
      backup?.manifest.incremental ? FACT.fileVerified : FACT.verified,
      !error && verification?.at,
      { as: 'time', detail: versionText },
    ],
    ['File', file.path, { as: 'code' }],
  ];
  const tableCount = Object.values(file.tables ?? {}).reduce(
    (sum, { tables, unlisted = 0 }) => sum + tables.length + unlisted,
    0,
  );
  const names = new Set(facts.map(([name]) => name));
  const stored = applicableEntries(backup && backupFacts(backup, context));
  const flaws = backup && !error ? flawsOf(toPolicyBackup(backup), context.selection) : [];
  // Only the file was read, and not the data in the repository.
  const isInDoubt = backup?.mayLackData === true && error === undefined;
  return {
    ...sheet,
    verdict: isInDoubt
      ? backupSheet(backup, context).verdict
      : sheet.verdict && withFlaws(sheet.verdict, flaws),
    notices: [
      ...damagedCopyNotices(backup),
      ...startedNotices(backup),
      ...applicableEntries(sheet.notices),
      ...needNotices(backup?.manifest),
    ],
    figures: [
      tableCount > 0 && [tableCount, tableCount === 1 ? 'table' : 'tables'],
      ...applicableEntries(sheet.figures),
    ],
    facts: [...facts, ...stored.filter(([name]) => !names.has(name))],
    tables: [tablesTable(file.tables), ...applicableEntries(sheet.tables)].filter(
      ({ rows }) => rows.length > 0,
    ),
  };
}
