import { createHmac } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { RestoreChoices } from '../../../core/model/model';
import type { ObjectChange } from '../../../core/model/changeTypes';
import { conflictPolicyOf, isChosen } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { stringifyExact } from '../../shared/exactJson';
import { readCapabilities } from '../api/sys';
import type { KvMount, KvSecret } from '../api/kv';
import type { SavedSecret } from './savedSecrets';

/** A secret in the cluster, and what it should become. */
export interface SecretStep {
  /** The name as it was selected, which can include a version. */
  selector: string;
  name: string;
  mount: KvMount;
  live: KvSecret;
  saved: SavedSecret;
}

function changeOf(name: string, choices: RestoreChoices) {
  const change = { id: `secret/${name}`, kind: 'secret', name };
  return { ...change, chosen: isChosen(choices, change) };
}

export function impossibleChange(
  name: string,
  choices: RestoreChoices,
  code: string,
  reason: string,
): ObjectChange {
  return { ...changeOf(name, choices), action: 'cannot', code, reason };
}

export function differingParts({ mount, live, saved }: SecretStep): ('data' | 'metadata')[] {
  const differs = {
    data: !isDeepStrictEqual(live.data, saved.data),
    metadata: mount.isVersioned && !isDeepStrictEqual(live.customMetadata, saved.customMetadata),
  };
  return (['data', 'metadata'] as const).filter((part) => differs[part]);
}

/** A secret that has no version yet gets the backup's settings. For any other, they could delete versions. */
export function getsSettings({ mount, live, saved }: SecretStep): boolean {
  const differ = saved.settings !== undefined && !isDeepStrictEqual(live.settings, saved.settings);
  return mount.isVersioned && live.version === 0 && differ;
}

/** @param keys make the change's version useless for guessing the value: a plan is printed */
export async function planSecret(
  step: SecretStep,
  choices: RestoreChoices,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<ObjectChange> {
  const { selector: name, mount, live, saved } = step;
  const version = createHmac('sha256', [...keys].sort().join())
    .update(stringifyExact([name, live]))
    .digest('hex');
  const change = { ...changeOf(name, choices), version };
  const parts = differingParts(step);
  if (parts.length === 0)
    return { ...change, action: 'leave', ...defined({ reason: settingsNote(step) }) };
  const missing = await missingPermission(step, signal);
  if (missing !== undefined)
    return impossibleChange(name, choices, 'denied', `The token needs ${missing}`);
  const replacesMetadata = parts.includes('metadata') && hasMetadata(live);
  if (live.data === undefined && !replacesMetadata)
    return { ...change, action: 'create', reason: effectOf(step) };
  const differences = [
    ...differingFields('field', live.data, saved.data),
    ...(mount.isVersioned
      ? differingFields('custom metadata', live.customMetadata, saved.customMetadata)
      : []),
  ];
  if (conflictPolicyOf(choices, change.id) !== 'replace')
    return { ...change, action: 'conflict', differences, reason: 'The secret exists and differs' };
  return { ...change, action: 'update', differences, destructive: true, reason: effectOf(step) };
}

const hasMetadata = ({ customMetadata }: KvSecret) => Object.keys(customMetadata).length > 0;

function effectOf(step: SecretStep): string {
  const { mount, live, saved } = step;
  if (!differingParts(step).includes('data'))
    return ['Only the custom metadata is written', settingsNote(step)].filter(Boolean).join('. ');
  return [
    mount.isVersioned
      ? `It is written as version ${live.version + 1}`
      : 'KV 1 has no check-and-set, so the secret is compared again just before it is written',
    saved.note,
    !mount.isVersioned && hasMetadata(saved) && "KV 1 can't store its custom metadata",
    settingsNote(step),
  ]
    .filter(Boolean)
    .join('. ');
}

function settingsNote(step: SecretStep): string | undefined {
  const {
    live: { settings: now },
    saved,
  } = step;
  const differing = Object.entries(saved.settings ?? {})
    .filter(([name, value]) => now !== undefined && now[name] !== value)
    .map(([name, value]) => `${name}=${String(value)}`);
  if (differing.length === 0) return undefined;
  return getsSettings(step)
    ? `It gets the settings of the backup: ${differing.join(', ')}`
    : `It keeps its present settings. The backup has ${differing.join(', ')}`;
}

/** Names only, never values. */
function differingFields(noun: string, live: object = {}, saved: object = {}): string[] {
  const now = new Map<string, unknown>(Object.entries(live));
  const after = new Map<string, unknown>(Object.entries(saved));
  return [...new Set([...now.keys(), ...after.keys()])].sort().flatMap((field) => {
    if (!now.has(field)) return `${noun} "${field}" is added`;
    if (!after.has(field)) return `${noun} "${field}" is deleted`;
    return isDeepStrictEqual(now.get(field), after.get(field))
      ? []
      : `${noun} "${field}" is changed`;
  });
}

async function missingPermission(
  step: SecretStep,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { name, mount, live } = step;
  const isNew = live.data === undefined && live.version === 0;
  const parts = new Set(differingParts(step));
  if (getsSettings(step)) parts.add('metadata');
  for (const part of parts) {
    const path = mount.apiPath(part, name);
    const needed = part === 'data' && isNew ? 'create' : 'update';
    const granted = await readCapabilities(mount.client, path, signal);
    if (granted?.every((one) => one !== 'root' && one !== needed)) return `"${needed}" on ${path}`;
  }
  return undefined;
}
