import { pickNextStep } from '../core/advice';
import type { SystemDefinition } from '../core/ports';
import { canAcknowledge, CLUSTER_ID, type Protection } from '../core/protection/protection';
import type { Acknowledgement } from '../core/protection/acknowledge';
import { isObjectsId } from '../core/protection/lostObjects';
import { canBeNormal } from '../core/protection/normalLosses';
import type { Notice, Row, Sheet, Table, Tone } from '../core/model/sheet';
import { reasonsByCause } from '../core/verdict/reasonsByCause';
import type { Verdict } from '../core/verdict/verdict';
import { verdictHeadline, verdictReport } from '../core/verdict/verdictReport';
import { bytesText, counted, listText, pluralOf, truncatedListText } from '../text/figures';
import { startedTexts } from './databases';
import { verdictTone } from './verdict';

type System = Pick<SystemDefinition, 'capabilities'>;

const STATES: Readonly<Record<Protection['state'], { text: string; tone: Tone }>> = {
  unprotected: { text: 'not protected', tone: 'warning' },
  protected: { text: 'protected', tone: 'good' },
  leftOut: { text: 'left out', tone: 'info' },
};

/** `1 stack and 12 volumes protected; 1 folder left out`. What is not protected is named. */
export function protectionSummary(protection: readonly Protection[], system?: System): string {
  const titles = {
    build: 'build folder',
    dump: 'database dump',
    objects: 'object type',
    ...system?.capabilities.contents?.kindTitles,
  };
  // These are parts of one snapshot, so they are no figure.
  const places = protection
    .filter(({ id, state }) => state !== 'protected' || (id !== CLUSTER_ID && !isObjectsId(id)))
    // A pattern of the configuration is no data.
    .filter(({ exportFlaw, cause }) => !exportFlaw && cause !== 'unusedExclusion');
  const states = ['unprotected', 'protected', 'leftOut'] as const;
  return states
    .flatMap((state) => {
      const ids = new Set(places.filter((one) => one.state === state).map(({ id }) => id));
      if (ids.size === 0) return [];
      const what = state === 'unprotected' ? namesText(ids) : countsByKindText([...ids], titles);
      return `${what} ${STATES[state].text}`;
    })
    .join('; ');
}

/** An entry for the cluster stands for a part that has no ID, and would read as if nothing had a backup. */
function namesText(ids: ReadonlySet<string>): string {
  const named = [...ids].filter((id) => id !== CLUSTER_ID);
  return named.length === 0 ? 'a part of the cluster' : truncatedListText(named, 3);
}

function countsByKindText(
  ids: readonly string[],
  titles: Readonly<Record<string, string>>,
): string {
  const kinds = ids.map((id) => id.split('/', 1).join()).map((kind) => titles[kind] ?? kind);
  return listText(
    [...new Set(kinds)].map((kind) =>
      counted(kinds.filter((one) => one === kind).length, kind, pluralOf(kind)),
    ),
  );
}

const ABOUT_AMOUNTS =
  'The amounts are those in the backup, before compression. Links count as files.';

/** The page of a cluster: the verdict, each reason with its step, and all that the cluster has. */
export function protectionSheet(
  cluster: string,
  verdict: Verdict,
  now: Date,
  system?: System,
): Sheet {
  const { protection = [] } = verdict;
  const tone = verdictTone(verdict);
  return {
    title: cluster,
    verdict: { tone, title: verdictHeadline(verdictReport(verdict, now), 'age') },
    notices: [
      ...reasonsByCause(verdict).map((one): Notice => ({
        tone,
        title: one.text,
        ...pickNextStep(one),
      })),
      ...startedTexts(verdict, now).map((text): Notice => ({
        tone: 'good',
        icon: 'database',
        title: `${text}.`,
      })),
    ],
    tables: [
      protection.length > 0 && {
        ...protectionTable(protection, system),
        ...(protection.some(({ amount }) => amount?.bytes) && { about: ABOUT_AMOUNTS }),
      },
    ],
  };
}

export function protectionTable(protection: readonly Protection[], system?: System): Table {
  const { unlisted = 'all other objects' } = system?.capabilities.contents ?? {};
  const rest =
    protection.filter(({ exportFlaw }) => !exportFlaw).length === 1 ? 'all objects' : unlisted;
  const machines = machinesOfVolumes(protection);
  return {
    id: 'protection',
    title: 'What the cluster has',
    noun: ['object', 'objects'],
    columns: [{ title: 'ID' }, { title: 'State' }, { title: 'Details' }],
    rows: protection.map((one): Row => {
      const details = otherMachineText(one, machines) ?? detailsOf(one, rest);
      return {
        cells: [{ text: one.id, as: 'code' }, STATES[one.state], details],
        actions: [
          canAcknowledge(one) && { id: 'acknowledge', on: entryKey(one), title: 'Acknowledge…' },
        ],
      };
    }),
  };
}

/** A place has an entry for each cause. */
export function entryKey({ id, cause = '' }: Protection): string {
  return `${cause} ${id}`;
}

const VOLUME_ID = /^volume\/([^/]+)\/(.+)$/;

/** Says where a volume is protected, up to the name of another machine, by the volume's name. */
function machinesOfVolumes(protection: readonly Protection[]): Map<string, string> {
  // In a cluster with namespaces, the ID of a volume names no machine.
  if (protection.some(({ id }) => id.startsWith('namespace/'))) return new Map();
  return new Map(
    protection.flatMap(({ id, state, amount }) => {
      const [, machine, name] = (state === 'protected' && VOLUME_ID.exec(id)) || [];
      if (!machine || !name) return [];
      // Only a backup can find out whether a path of a new node leads to the share.
      const text = amount?.sharedAs
        ? 'its share is backed up, but not yet known to be mounted on'
        : `backed up on ${machine}, not yet on`;
      return [[name, text] as const];
    }),
  );
}

/** After a recovery onto a machine with another name, each volume is new there. */
function otherMachineText(
  { id, state, reason }: Protection,
  machines: ReadonlyMap<string, string>,
): string | undefined {
  if (state !== 'unprotected' || (reason && reason.code !== 'newPlace')) return undefined;
  const [, machine = '', name = ''] = VOLUME_ID.exec(id) ?? [];
  const other = machines.get(name);
  const next = reason ? '' : ': waits for the next backup';
  return other && `${other} ${machine}${next}`;
}

const ACKNOWLEDGED_TEXTS = new Map<string | undefined, string>([
  ['emptied', 'may be emptied'],
  ['replaced', 'may be created again'],
  ['dropped', 'may be dropped'],
  ['tablesLost', 'may lose its tables'],
  ['unusedExclusion', 'this exclusion matches nothing; you accepted that'],
]);

/** Disks below /run are backed up, unless they are excluded. */
const SYSTEM_FOLDER =
  /^folder\/[^/]+(\/(?:proc|sys|dev|var\/run|run(?!\/media|\/desktop\/mnt\/host)))(?:\/|$)/;

function leftOutText(id: string): string {
  if (id.startsWith('secret/')) return 'its value is not stored';
  if (id.startsWith('mount/')) return 'temporary files';
  if (id.startsWith('build/')) return 'the sources of an image';
  const [, folder] = SYSTEM_FOLDER.exec(id) ?? [];
  return folder === undefined ? 'excluded' : `backups skip the system folder ${folder}`;
}

function acceptedText({ id, state }: Protection): string {
  if (state !== 'leftOut') return 'you accepted a warning about it';
  return `${id.startsWith('secret/') ? leftOutText(id) : 'not in the backup'}; you accepted that`;
}

function detailsOf(one: Protection, rest: string): string {
  const { id, state, reason, isGone, backupId = '', amount, cause } = one;
  if (state === 'unprotected') return reason?.label ?? 'new: waits for the next scheduled backup';
  if (one.exportFlaw) return `by the platform; export: ${one.exportFlaw}`;
  if (cause === 'cleared') return `earlier contents are kept in backup ${backupId}`;
  if (cause === 'unread') return `not read since backup ${backupId}, which is kept for it`;
  if (isGone) return `not in newer backups; backup ${backupId} is kept for it`;
  if (one.isAcknowledged) return ACKNOWLEDGED_TEXTS.get(cause) ?? acceptedText(one);
  if (state === 'leftOut') return leftOutText(id);
  if (id === CLUSTER_ID) return rest;
  if (amount === undefined) return '';
  if (amount.tables !== undefined && !amount.isVolatile)
    return `${counted(amount.tables, 'table')}, ${bytesText(amount.bytes)}`;
  if (/^(database|dump|image)\//.test(id)) return bytesText(amount.bytes);
  // Its tables are counted as files.
  if (amount.isDumped) return `${bytesText(amount.bytes)}, with the rows in its dump`;
  // A restore plan counts more, such as the volumes and networks of a project.
  if (id.startsWith('namespace/'))
    return `${counted(amount.files, 'object')}, without automatic ones`;
  if (!/^(volume|folder|mount)\//.test(id))
    return counted(amount.files, 'container or service', 'containers or services');
  return amount.files === 0
    ? 'empty'
    : `${counted(amount.files, 'file')}, ${bytesText(amount.bytes)}`;
}

/** Says what acknowledging these entries does. */
export function acknowledgeConsequence(
  chosen: readonly Protection[],
  how: Acknowledgement['how'] = 'once',
): string {
  if (how === 'undo') return 'These are reported again.';
  if (how === 'always' && chosen.every(({ cause }) => canBeNormal(cause)))
    return 'This is no longer reported, and only the last backup before it happens is kept.';
  const backups = new Set(chosen.flatMap(({ backupId }) => backupId ?? []));
  return backups.size === 0
    ? 'Backups stay as they are, but this is no longer reported.'
    : `Retention may now delete the last ${backups.size === 1 ? 'backup' : 'backups'} with the earlier contents.`;
}
