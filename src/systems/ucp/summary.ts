import { defined } from '../../core/defined';
import type { ErrorInfo } from '../../core/errors';
import type {
  ReadBackup,
  Summary,
  SummaryCell,
  SummaryReader,
  SummaryTable,
  Verdict,
} from '../../core/ports';
import { damaged, fact, figuresOf } from '../../core/summary';
import { ageText, counted, countText, spanText } from '../../text/figures';
import { UcpChecker } from './archive/checker';
import { UNREHEARSED } from './definition';
import { expiryState, productTitle, ruleDoubt, SERVER_KEY } from './archive/layout';
import type { UcpCertificate, UcpRule, UcpVolume } from './archive/layout';

/** What a reading of an archive found. */
export interface UcpFindings {
  volumes: readonly UcpVolume[];
  /** Soonest to expire first. */
  certificates: readonly UcpCertificate[];
  /** Files with a certificate that can't be read. */
  unreadable: readonly string[];
  rule: UcpRule;
}

/** Sums up a backup of UCP or MKE while it is checked. */
export class UcpSummaryReader extends UcpChecker implements SummaryReader {
  sumUp(read: ReadBackup): Summary {
    const { volumes, certificates, rule } = this;
    const { unreadable } = certificates;
    return summaryOf({ volumes, certificates: certificates.sorted(), unreadable, rule }, read);
  }
}

const NOT_SAID = 'Unknown: not in the archive';
const SOURCES: Readonly<Record<string, string>> = {
  node: 'Made on manager',
  address: 'Address of the manager',
  instance: 'Instance (swarm)',
};

export function summaryOf(found: UcpFindings, { manifest, error, now }: ReadBackup): Summary {
  const { volumes, certificates, rule } = found;
  const version = manifest?.system.version;
  const product = version === undefined ? undefined : productTitle(version);
  // An adopted file's time is that of its adoption.
  const taken = manifest?.origin.kind === 'adopted' ? undefined : manifest?.created;
  const isOther = error?.code === 'snapshot.notUcp';
  const ending = (state: string) =>
    certificates.filter(({ notAfter }) => expiryState(notAfter, now) === state).length;
  const what = isOther
    ? 'Opened as a backup of UCP or MKE'
    : `Backup of ${product ?? 'UCP or MKE'}`;
  return {
    title: manifest === undefined ? what : `${what}, cluster ${manifest.cluster}`,
    ...defined({ taken }),
    verdict: verdictOn(found, error),
    ...(error !== undefined && {
      unfit: 'Only an intact backup that meets the vendor’s rule can be restored.',
    }),
    opens: volumes.length > 0,
    notices: noticesOf(found, manifest?.notes ?? []),
    figures: figuresOf([
      [volumes.length, 'volume', 'volumes'],
      [rule.files, 'file', 'files'],
      [certificates.length, 'certificate', 'certificates'],
      [ending('expired'), 'of them expired', 'of them expired'],
      [ending('soon'), 'of them expires soon', 'of them expire soon'],
    ]),
    facts: isOther
      ? []
      : [
          ...fact('Product', product ?? NOT_SAID),
          ...fact('Cluster', manifest?.cluster),
          ...(taken === undefined ? fact('Taken', NOT_SAID) : []),
          ...(taken === undefined ? fact('Imported', manifest?.created, { as: 'time' }) : []),
          ...fact('Label', manifest?.label),
          ...Object.entries(manifest?.source ?? {}).flatMap(([name, value]) =>
            fact(SOURCES[name] ?? name.charAt(0).toUpperCase() + name.slice(1), value, {
              as: 'code',
            }),
          ),
          ...(error === undefined
            ? fact('Restore rehearsed', 'Not possible: no temporary UCP or MKE can be started', {
                second: `Instead, the archive is read completely, and each volume and the vendor’s rule are checked. ${UNREHEARSED}`,
              })
            : []),
        ],
    exposes:
      'Anyone who can read this file can read the keys of the cluster’s CAs and the secrets in it.',
    tables:
      volumes.length === 0
        ? []
        : [
            ruleTable(rule, isReadWhole(error)),
            volumesTable(volumes),
            ...(certificates.length === 0 ? [] : [certificatesTable(certificates, now)]),
          ],
  };
}

/** Also of one that is whole and not sound. */
function isReadWhole(error: ErrorInfo | undefined): boolean {
  return error === undefined || error.code === 'snapshot.ucpUnsound';
}

const TITLES: Readonly<Record<string, string>> = {
  'snapshot.notUcp': 'Not a backup of UCP or MKE',
  'snapshot.truncated': 'Incomplete',
  'snapshot.ucpUnsound': 'Complete, but not usable',
};

function verdictOn({ volumes, certificates, rule }: UcpFindings, error?: ErrorInfo): Verdict {
  if (error !== undefined) {
    const isCut = !isReadWhole(error) && error.code !== 'snapshot.notUcp';
    const whole = volumes.filter((volume) => volume.whole).length;
    const readable =
      volumes.length === 0
        ? 'nothing.'
        : `${countText(whole)} of ${counted(volumes.length, 'volume')} complete, ` +
          `${counted(rule.files, 'file')}, ${counted(certificates.length, 'certificate')}.`;
    return damaged(error, isCut ? readable : undefined, TITLES[error.code]);
  }
  const sound =
    'The archive is intact: every entry was read, and it contains the controller’s server key.';
  const doubt = ruleDoubt(rule);
  const text = doubt === undefined ? sound : `${sound} ${doubt}`;
  return { tone: 'good', title: 'Verified', text };
}

function noticesOf({ unreadable }: UcpFindings, notes: readonly string[]): Summary['notices'] {
  const notice = (tone: 'other' | 'warning', title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [{ tone, title, groups: [{ lines: [...lines] }] }];
  return [
    ...notice('other', 'Notes on this backup', notes),
    ...notice('warning', 'Certificates that can’t be read', unreadable),
  ];
}

/** The vendor's rule of a sound backup. @param isWhole all of the archive was read */
function ruleTable({ id, entries, needed, missing }: UcpRule, isWhole: boolean): SummaryTable {
  const hasKey = !missing.includes(SERVER_KEY);
  const fails: SummaryCell = isWhole
    ? { text: 'Fails', tone: 'bad' }
    : { text: 'Not known', tone: 'other' };
  const fewer: SummaryCell = isWhole
    ? { text: 'Fewer', tone: 'warning' }
    : { text: 'Not known', tone: 'other' };
  const holds: SummaryCell = { text: 'Holds', tone: 'good' };
  const lost = isWhole ? 'missing or empty' : 'not in the readable part';
  const whose =
    id === 'older'
      ? 'As documented for UCP up to 3.1: the backup contains volumes that only those versions back up.'
      : 'As documented for UCP 3.2 and later, and for MKE.';
  return {
    id: 'rule',
    title: 'The vendor’s rule for valid backups',
    noun: ['condition', 'conditions'],
    about: isWhole ? whose : `${whose} Only the readable part was checked.`,
    columns: [{ title: 'Requirement' }, { title: 'Result' }, { title: 'Found' }],
    rows: [
      {
        cells: [
          `The controller’s server key, ${SERVER_KEY}`,
          hasKey ? holds : fails,
          hasKey ? 'there' : lost,
        ],
      },
      {
        cells: [
          `Usually at least ${countText(needed)} files and folders`,
          entries >= needed ? holds : fewer,
          countText(entries) + (isWhole ? '' : ' so far'),
        ],
      },
    ],
  };
}

function volumesTable(volumes: readonly UcpVolume[]): SummaryTable {
  return {
    id: 'volumes',
    title: 'Volumes',
    noun: ['volume', 'volumes'],
    columns: [
      { title: 'Volume' },
      { title: 'Files', figures: 'count' },
      { title: 'Size', figures: 'bytes' },
    ],
    rows: volumes.map(({ name, files, bytes, whole }) => ({
      cells: [
        whole
          ? name
          : { text: name, tone: 'bad', lines: ['Incomplete: the archive ends or is damaged here'] },
        files,
        bytes,
      ],
      actions: [{ does: 'show', on: `${name}/`, title: `Find the files of ${name}` }],
    })),
    adds: true,
  };
}

function certificatesTable(certificates: readonly UcpCertificate[], now: Date): SummaryTable {
  return {
    id: 'certificates',
    title: 'Certificates',
    noun: ['certificate', 'certificates'],
    columns: [{ title: 'Subject' }, { title: 'Names' }, { title: 'Expires' }],
    rows: certificates.map(({ subject, issuer, path, isCa, names, notAfter }) => ({
      cells: [
        {
          text: `${subject === '' ? '(no subject)' : subject}${isCa ? ' (CA)' : ''}`,
          lines: [...(subject === issuer ? [] : [`Issued by ${issuer}`]), path],
        },
        { text: '', value: names[0] ?? '', lines: names.length === 0 ? ['none'] : names },
        expiryCell(notAfter, now),
      ],
    })),
    by: 2,
  };
}

/** When a certificate ends, in words: never in a colour alone. */
function expiryCell(notAfter: string, now: Date): SummaryCell {
  const lines = [`${notAfter.slice(0, 19).replace('T', ' ')} UTC`];
  const state = expiryState(notAfter, now);
  if (state === 'expired') {
    const text = `Expired ${ageText(notAfter, now)}`;
    return { text, value: notAfter, tone: 'bad', lines };
  }
  const left = spanText((Date.parse(notAfter) - now.getTime()) / 1000);
  return state === 'soon'
    ? { text: `Expires soon, in ${left}`, value: notAfter, tone: 'warning', lines }
    : { text: `Valid for ${left}`, value: notAfter, tone: 'good', lines };
}
