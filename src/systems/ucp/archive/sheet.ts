import type { ErrorInfo } from '../../../core/errors';
import type { Manifest } from '../../../core/model/model';
import type { Description, ReadBackup } from '../../../core/ports';
import {
  applicableEntries,
  type Cell,
  type Fact,
  type Notice,
  type Row,
  type Sheet,
  type Table,
} from '../../../core/model/sheet';
import { FACT } from '../../../core/model/backupFacts';
import { ageText, counted, countText, spanText } from '../../../text/figures';
import {
  browseAction,
  damagedNotice,
  figure,
  listNotice,
  sizeTable,
  tableOf,
  verifiedNotice,
} from '../../shared/sheetParts';
import type { UcpChecker } from './checker';
import {
  expiryState,
  fewEntriesWarning,
  productTitle,
  SERVER_KEY,
  type UcpCertificate,
  type UcpRule,
  type UcpVolume,
} from './layout';
import { NO_REHEARSAL_ADVICE } from '../definition';

/** What was found in an archive. */
export interface UcpFindings {
  volumes: readonly UcpVolume[];
  /** Soonest to expire first. */
  certificates: readonly UcpCertificate[];
  rule: UcpRule;
}

export function describeArchive(checker: UcpChecker, read: ReadBackup): Description {
  const { volumes, certificates, rule } = checker;
  const found = { volumes, certificates: certificates.sorted(), rule };
  const product = { id: 'ucp', title: productTitleOf(read) ?? 'UCP or MKE backup' };
  return {
    sheet: buildUcpSheet(found, certificates.unreadable, read),
    browsable: volumes.length > 0,
    notRestorable:
      read.error && 'Only an intact backup that meets the vendor’s rule can be restored.',
    exposes: 'the keys of the cluster’s CAs and the secrets in it.',
    document: { product, manifest: read.manifest && originOf(read.manifest), ...found },
  };
}

/** Returns the facts that are in the manifest, but not in the archive. */
function originOf({ cluster, system, source, created, origin, label, mode, notes }: Manifest) {
  return { cluster, system, created, origin, source, label, mode, notes };
}

function productTitleOf({ manifest }: ReadBackup): string | undefined {
  return manifest?.system.version && productTitle(manifest.system.version);
}

/** @param unreadable files with a certificate that can't be read */
function buildUcpSheet(found: UcpFindings, unreadable: readonly string[], read: ReadBackup): Sheet {
  const { volumes, certificates, rule } = found;
  const { manifest, error, now } = read;
  const title = `Backup of ${productTitleOf(read) ?? 'UCP or MKE'}`;
  const outside = volumes.reduce((rest, { files }) => rest - files, rule.files);
  const expiring = (state: string) =>
    certificates.filter(({ notAfter }) => expiryState(notAfter, now) === state).length;
  return {
    title: manifest ? `${title}, cluster ${manifest.cluster}` : title,
    verdict: verdictOf(found, error),
    notices: [
      listNotice('info', 'Notes on this backup', [{ lines: manifest?.notes ?? [] }]),
      listNotice('warning', 'Certificates that can’t be read', [{ lines: unreadable }]),
    ],
    figures: [
      figure(volumes.length, 'volume'),
      figure(rule.files, 'file'),
      figure(certificates.length, 'certificate'),
      figure(expiring('expired'), 'of them expired', 'of them expired'),
      figure(expiring('soon'), 'of them expires soon', 'of them expire soon'),
    ],
    facts: factsOf(read),
    tables: [
      volumes.length > 0 && ruleTable(rule, wasReadCompletely(error)),
      {
        ...sizeTable('volume', ['Volume', 'Files'], volumes.map(volumeRow)),
        ...(outside > 0 && {
          about: `The backup also has ${counted(outside, 'file')} outside the volumes.`,
        }),
      },
      certificatesTable(certificates, now),
    ],
  };
}

const UNKNOWN = 'Unknown: not in the archive';
const SOURCE_TITLES: Readonly<Record<string, string>> = {
  node: 'Made on manager',
  address: 'Address of the manager',
  instance: 'Instance (swarm)',
};

function factsOf(read: ReadBackup): Fact[] {
  const { origin, created, source = {} } = read.manifest ?? {};
  // The manifest of an imported file has the time of the import.
  const isImported = origin?.kind === 'adopted';
  const impossible = 'Not possible: no temporary UCP or MKE can be started';
  const detail = `Instead, the archive is read completely, and each volume and the vendor’s rule are checked. ${NO_REHEARSAL_ADVICE}`;
  return [
    ['Product', productTitleOf(read) ?? UNKNOWN],
    [FACT.created, (isImported || !created) && UNKNOWN],
    [isImported ? 'Imported' : 'Created', created, { as: 'time' }],
    ...Object.entries(source).map(([name, value]): Fact => {
      return [SOURCE_TITLES[name] ?? `From ${name}`, value, { as: 'code' }];
    }),
    [FACT.rehearsal, !read.error && impossible, { detail }],
  ];
}

/** Also true for a complete archive that does not meet the vendor's rule. */
function wasReadCompletely(error: ErrorInfo | undefined): boolean {
  return error === undefined || error.code === 'snapshot.ucpUnsound';
}

const ERROR_TITLES: Readonly<Record<string, string>> = {
  'snapshot.truncated': 'Incomplete',
  'snapshot.ucpUnsound': 'Complete, but not usable',
};

function verdictOf({ volumes, certificates, rule }: UcpFindings, error?: ErrorInfo): Notice {
  if (error !== undefined) {
    const isCut = !wasReadCompletely(error);
    const completeCount = volumes.filter((volume) => volume.whole).length;
    const readable =
      volumes.length === 0
        ? 'nothing.'
        : `${countText(completeCount)} of ${counted(volumes.length, 'volume')} complete, ` +
          `${counted(rule.files, 'file')}, ${counted(certificates.length, 'certificate')}.`;
    return damagedNotice(error, isCut ? readable : undefined, ERROR_TITLES[error.code]);
  }
  const intactText =
    'The archive is intact: every entry was read, and it contains the controller’s server key.';
  return verifiedNotice(applicableEntries([intactText, fewEntriesWarning(rule)]).join(' '));
}

/** @param isComplete whether all of the archive was read */
function ruleTable({ id, entries, needed, missing }: UcpRule, isComplete: boolean): Table {
  const result = (holds: boolean, otherwise: Cell): Cell => {
    if (holds) return { text: 'Holds', tone: 'good' };
    return isComplete ? otherwise : { text: 'Not known', tone: 'info' };
  };
  const hasKey = !missing.includes(SERVER_KEY);
  const key = [
    `The controller’s server key, ${SERVER_KEY}`,
    result(hasKey, { text: 'Fails', tone: 'bad' }),
    hasKey ? 'there' : isComplete ? 'missing or empty' : 'not in the readable part',
  ];
  const count = [
    `Usually at least ${countText(needed)} files and folders`,
    result(entries >= needed, { text: 'Fewer', tone: 'warning' }),
    countText(entries) + (isComplete ? '' : ' so far'),
  ];
  const ruleSource =
    id === 'older'
      ? 'As documented for UCP up to 3.1: the backup contains volumes that only those versions back up.'
      : 'As documented for UCP 3.2 and later, and for MKE.';
  return {
    ...tableOf('condition', ['Requirement', 'Result', 'Found'], [{ cells: key }, { cells: count }]),
    title: 'The vendor’s rule for valid backups',
    about: isComplete ? ruleSource : `${ruleSource} Only the readable part was checked.`,
  };
}

function volumeRow({ name, files, bytes, whole: completeCount }: UcpVolume): Row {
  const lines = ['Incomplete: the archive ends or is damaged here'];
  const title: Cell = completeCount ? name : { text: name, tone: 'bad', lines };
  return { cells: [title, files, bytes], actions: [browseAction(name, name)] };
}

function certificatesTable(certificates: readonly UcpCertificate[], now: Date): Table {
  const rows = certificates.map(({ subject, issuer, path, isCa, names, notAfter }) => {
    const text = `${subject || '(no subject)'}${isCa ? ' (CA)' : ''}`;
    const lines = applicableEntries([subject !== issuer && `Issued by ${issuer}`, path]);
    const hosts = { text: '', value: names[0], lines: names.length === 0 ? ['none'] : names };
    return { cells: [{ text, lines }, hosts, expiryCell(notAfter, now)] };
  });
  return { ...tableOf('certificate', ['Subject', 'Names', 'Expires'], rows), sortBy: 2 };
}

/** Shows a certificate's expiry as text, never by colour alone. */
function expiryCell(notAfter: string, now: Date): Cell {
  const lines = [`${notAfter.slice(0, 19).replace('T', ' ')} UTC`];
  const state = expiryState(notAfter, now);
  if (state === 'expired') {
    const text = `Expired ${ageText(notAfter, now)}`;
    return { text, value: notAfter, tone: 'bad', lines };
  }
  const remaining = spanText((Date.parse(notAfter) - now.getTime()) / 1000);
  return state === 'soon'
    ? { text: `Expires soon, in ${remaining}`, value: notAfter, tone: 'warning', lines }
    : { text: `Valid for ${remaining}`, value: notAfter, tone: 'good', lines };
}
