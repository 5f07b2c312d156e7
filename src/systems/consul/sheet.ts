import type { Description, ReadBackup, RecordStat, SnapshotReport } from '../../core/ports';
import type { Notice, Sheet, Table } from '../../core/model/sheet';
import { notUnderstoodNotice } from '../../core/contents/errors';
import { unpackedFact } from '../../core/model/backupFacts';
import { featuresOf } from '../../core/model/formatVersions';
import { describeSavedObjects } from './savedObjectsSheet';
import { figure, listNotice, sizeTable } from '../shared/sheetParts';
import { identityFacts, recordTypesTable, serversTable, verdictNotice } from '../shared/raft/sheet';
import type { RecordChecker } from './snapshot/checker';
import { toInspectJson, toInspectPretty } from './snapshot/inspectOutput';
import type { KeyRows } from './snapshot/keyStats';
import { brokenRulesText, rulesBrokenFor } from './snapshot/loadRules';
import { snapshotRemarks } from './snapshot/report';

const COPY_HINT = 'The output of “consul snapshot inspect -format=json -kvdetails”';

export function describeSnapshot(checker: RecordChecker, read: ReadBackup): Description {
  if (featuresOf(read.report.manifestVersion).savedPart === 'objects')
    return describeSavedObjects(read);
  const found = { report: read.report, meta: checker.meta, keys: checker.keys?.result() };
  const { meta, keys } = found;
  const isSnapshot = read.kind.id !== 'consulState';
  const isUnderstood = read.report.notUnderstood === undefined;
  return {
    sheet: sheetOf(read, keys),
    browsable: isSnapshot && isUnderstood && meta !== undefined,
    notRestorable: isSnapshot ? undefined : 'Only an intact Consul snapshot can be restored.',
    exposes: 'the keys and the ACL tokens in it.',
    document: keys ? { keys: keysDocument(keys) } : {},
    // The totals of a part must not pass for Consul's own output.
    ...(isUnderstood && {
      // A file may be so damaged that not even its meta.json can be read.
      vendor: meta
        ? { text: toInspectPretty(found), json: toInspectJson(found), copyHint: COPY_HINT }
        : {},
    }),
  };
}

function keysDocument({ rows, totalRows, totalCount, totalSum }: KeyRows): object {
  const shown = rows.map(({ name, count, sum }) => ({ name, count, sum }));
  return { rows: shown, totalRows, totalCount, totalSum };
}

function sheetOf(read: ReadBackup, keys?: KeyRows): Sheet {
  const { report } = read;
  const { identity, counts } = report;
  const { datacenter } = report.facts;
  const title =
    read.kind.id === 'consulState'
      ? "State.bin of a Consul server's Raft folder"
      : 'Consul snapshot';
  // Damaged bytes look like unknown records.
  const remarks = (read.error ? [] : snapshotRemarks(report)).map((one) => ({
    title: one.title,
    lines: [one.detail],
  }));
  return {
    title: read.manifest ? `${title} of ${read.manifest.cluster}` : title,
    verdict: verdictNotice(
      read,
      read.kind.id === 'consulState' ? 'It matches its meta.json' : undefined,
    ),
    notices: [
      notUnderstoodNotice(report.notUnderstood),
      unloadableNotice(read),
      listNotice('warning', 'Notes on this snapshot', remarks),
    ],
    figures: [
      figure(counts['KVS'], 'key'),
      figure(counts['Service'], 'service instance'),
      figure(counts['Node'], 'node'),
      figure(counts['Check'], 'health check'),
      figure(counts['Session'], 'session'),
      figure(counts['ACLToken'], 'ACL token'),
    ],
    facts: [
      ...identityFacts(report),
      ['Datacenter', typeof datacenter === 'string' && datacenter],
      unpackedFact(identity.size, '"Size" in consul snapshot inspect'),
    ],
    tables: [
      ...(read.forPage && report.notUnderstood === undefined ? sizeTables(report, keys?.rows) : []),
      serversTable(report),
    ],
  };
}

/** For snapshot files, and for backups of earlier releases, whose manifests do not say so. */
function unloadableNotice({ report, manifest, error }: ReadBackup): Notice | undefined {
  if (error !== undefined || manifest?.gaps !== undefined) return undefined;
  const rules = rulesBrokenFor(report.facts, manifest?.system.version);
  return rules.length === 0 ? undefined : { tone: 'warning', title: brokenRulesText(rules) };
}

/** Builds the tables for the page. A terminal shows them in Consul's own format instead. */
function sizeTables(report: SnapshotReport, prefixes: readonly RecordStat[] = []): Table[] {
  const row = ({ name, count, sum }: RecordStat) => ({ cells: [name, count, sum] });
  const byPrefix = sizeTable('key', ['Prefix', 'Keys'], prefixes.map(row));
  return [
    recordTypesTable(report),
    { ...byPrefix, title: 'Keys by prefix', noun: ['prefix', 'prefixes'], sortBy: 2 },
  ];
}
