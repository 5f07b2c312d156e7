import { generatedKind } from '../../../core/contents/compare';
import { textValue } from '../../../core/contents/storedValue';
import type { WalkedObject } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { MASK } from '../../../core/util/redact';
import { stringifyExact } from '../../shared/exactJson';
import {
  isObject,
  omitKeys,
  pickKeys,
  textAt,
  toJson,
  type Json,
  type JsonObject,
} from '../../shared/jsonValues';
import { maskJson } from '../../shared/maskJson';
import type { RecordFields } from '../../shared/raft/msgpack';
import type { Keyring } from '../snapshot/keyring';
import { nameAt } from '../snapshot/records';
import { RecordType } from '../snapshot/recordTypes';
import { settingsOf, toApiJson } from './apiJson';
import { maskFields, maskSource, type MaskText } from './masking';
import { objectPath } from './paths';

export interface Layout {
  kind: string;
  /** The fields that make the path. */
  names: string[];
  /** The fields to show, if Nomad keeps changing the others. */
  only?: string[];
}

const VOLUME_FIELDS = [
  'ID',
  'Name',
  'Namespace',
  'Parameters',
  'PluginID',
  'RequestedCapabilities',
];

/** The records that make an object on their own. Other types are internal, or say what runs where. */
export const LAYOUTS: Readonly<Partial<Record<number, Layout>>> = {
  [RecordType.Namespace]: { kind: 'namespace', names: ['Name'] },
  [RecordType.NodePool]: { kind: 'pool', names: ['Name'] },
  [RecordType.ACLPolicy]: { kind: 'policy', names: ['Name'] },
  [RecordType.ACLRole]: { kind: 'role', names: ['Name'] },
  [RecordType.ACLToken]: { kind: 'token', names: ['AccessorID'] },
  [RecordType.ACLAuthMethod]: { kind: 'method', names: ['Name'] },
  [RecordType.ACLBindingRule]: { kind: 'rule', names: ['ID'] },
  [RecordType.SchedulerConfig]: { kind: 'scheduler', names: [] },
  [RecordType.Node]: {
    kind: 'node',
    names: ['ID'],
    only: ['Datacenter', 'ID', 'Meta', 'Name', 'NodeClass', 'NodePool', 'SchedulingEligibility'],
  },
  [RecordType.CSIVolume]: {
    kind: 'volume',
    names: ['Namespace', 'ID'],
    only: [...VOLUME_FIELDS, 'ExternalID'],
  },
  [RecordType.HostVolumeSnapshot]: {
    kind: 'volume',
    names: ['Namespace', 'ID'],
    only: [...VOLUME_FIELDS, 'NodeID', 'HostPath'],
  },
};

/** These change while nobody edits the job, or when the same job is registered again. */
const JOB_STATE = [
  'JobModifyIndex',
  'NomadTokenID',
  'Stable',
  'Status',
  'StatusDescription',
  'SubmitTime',
  'Version',
  'VersionTag',
];

const KEY_PROBLEMS = {
  missing: 'not in the snapshot',
  redacted: 'redacted',
  external: 'in a key service',
  usable: 'does not decrypt the variable',
};
const KEY_ADVICE = {
  missing:
    'Restore the backup into a separate cluster that has the saved server/keystore, and read the variable there.',
  redacted: 'Use a snapshot that is not redacted.',
  external:
    'Restore the backup into a separate cluster with the same keyring block, and read the variable there.',
  usable: 'Use another backup.',
};

export function recordObject({ kind, names, only }: Layout, record: RecordFields): WalkedObject {
  const json = toApiJson(record);
  const shown = settingsOf(only ? pickKeys(json, ...only) : json);
  return {
    path: pathOf(kind, json, ...names),
    kind,
    ...texts(toJson(shown), toJson(maskFields(maskJson(shown), (text) => text))),
    original: Buffer.from(stringifyExact(json)),
    ...metadataOf(json, { Name: names.includes('Name') ? undefined : textAt(json, 'Name') }),
  };
}

/** @param submission the newest one, which is older than the job after a change without a source */
export function jobObject(
  job: JsonObject,
  submission: JsonObject | undefined,
  mask: MaskText,
): WalkedObject {
  const shown = settingsOf(omitKeys(job, ...JOB_STATE));
  const masked = {
    ...maskFields(maskJson(shown), mask),
    // The path shows these anyway.
    ...pickKeys(shown, 'ID', 'Namespace'),
  };
  const Submission =
    submission && submission['Version'] === job['Version']
      ? pickKeys(submission, 'Format', 'Source', 'VariableFlags', 'Variables')
      : undefined;
  return {
    path: pathOf('job', job, 'Namespace', 'ID'),
    kind: textAt(job, 'ParentID') ? generatedKind('job') : 'job',
    ...texts(toJson(shown), toJson(masked)),
    original: Buffer.from(stringifyExact({ Job: job, Submission })),
    ...metadataOf(job, { Version: figureOf(job['Version']), Submitted: timeOf(job['SubmitTime']) }),
  };
}

/** The file as it was submitted. The values of `-var` and `-var-file` follow as comments. */
export function sourceObject(submission: JsonObject, mask: MaskText): WalkedObject {
  const source = textAt(submission, 'Source') ?? '';
  const { VariableFlags: flags } = submission;
  const file = textAt(submission, 'Variables');
  const comments = (show: (value: Json) => string) => {
    const lines = Object.entries(isObject(flags) ? flags : {}).map(
      ([name, value]) => `# -var ${name}=${show(value)}\n`,
    );
    if (file) lines.push(`# -var-file ${show(file)}\n`);
    return lines.length === 0 ? '' : `\n${lines.join('')}`;
  };
  return {
    path: pathOf('source', submission, 'Namespace', 'JobID'),
    kind: 'source',
    ...texts(source + comments(stringifyExact), maskSource(source, mask) + comments(() => MASK)),
    facts: defined({
      Format: textAt(submission, 'Format'),
      Version: figureOf(submission['Version']),
    }),
    changed: figureOf(submission['JobModifyIndex']),
  };
}

export function variableObject(record: RecordFields, keyring: Keyring): WalkedObject {
  const { Data: _, KeyID: __, ...metadata } = record;
  const json = toApiJson(metadata);
  const Items = itemsOf(keyring.decrypt(record));
  const names = pickKeys(json, 'Namespace', 'Path');
  // Without the key, only the time shows whether the items have changed.
  const base = Buffer.from(toJson({ ...names, ...pickKeys(json, 'ModifyTime') }));
  const problem = Items ? undefined : keyring.find(nameAt(record, 'KeyID')).state;
  const masked = Object.fromEntries(Object.keys(Items ?? {}).map((name) => [name, MASK]));
  return {
    path: pathOf('variable', json, 'Namespace', 'Path'),
    kind: 'variable',
    ...(Items
      ? texts(toJson({ ...names, Items }), toJson({ ...names, Items: masked }))
      : { value: base }),
    base,
    unreadable: problem && {
      reason: `Its key ${problem === 'usable' ? '' : 'is '}${KEY_PROBLEMS[problem]}.`,
      next: KEY_ADVICE[problem],
    },
    original: Buffer.from(stringifyExact({ ...json, Items })),
    ...metadataOf(json, {
      Modified: timeOf(json['ModifyTime']),
      Key: problem && KEY_PROBLEMS[problem],
    }),
  };
}

function itemsOf(plain: Buffer | undefined): JsonObject | undefined {
  if (plain === undefined) return undefined;
  try {
    // A lock may have no items.
    const items: unknown = JSON.parse(plain.toString()) ?? {};
    return isObject(items) ? items : undefined;
  } catch {
    // The parser's message would quote the secret.
    return undefined;
  }
}

function pathOf(kind: string, json: JsonObject, ...fields: string[]): string {
  return objectPath(kind, ...fields.map((field) => textAt(json, field) ?? ''));
}

/** The size must not give away the length of a secret. */
function texts(text: string, shown?: string) {
  const { value, masked } = textValue(text, shown);
  return { value, masked, size: (masked ?? value).length };
}

function metadataOf(
  json: JsonObject,
  more: Record<string, string | number | undefined>,
): Pick<WalkedObject, 'facts' | 'changed'> {
  const ModifyIndex = figureOf(json['ModifyIndex']);
  const all = {
    ...more,
    Status: textAt(json, 'Status'),
    CreateIndex: figureOf(json['CreateIndex']),
    ModifyIndex,
  };
  return { facts: defined(all), changed: figureOf(json['JobModifyIndex']) ?? ModifyIndex };
}

function figureOf(value: Json | undefined): number | string | undefined {
  if (typeof value === 'bigint') return String(value);
  return typeof value === 'number' ? value : undefined;
}

function timeOf(nanoseconds: Json | undefined): string | undefined {
  return typeof nanoseconds === 'bigint'
    ? new Date(Number(nanoseconds / 1_000_000n)).toISOString()
    : undefined;
}
