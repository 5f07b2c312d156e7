import { defined } from '../../../core/defined';
import { policyOf } from '../../../core/restoreChoices';
import { textAt } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { differencesAs } from './expected';
import {
  cannot,
  CODES,
  nameByContent,
  overwrite,
  underOtherName,
  type Decision,
  type Planning,
} from './model';

/** The largest secret: one byte below the limit in swarmkit api/validation/secrets.go. */
const MAX_SECRET_BYTES = 511_999;

/** Decides how to restore a secret or config. Only labels can be changed in place. Different data needs a new name. */
export function decideData(definition: Definition, planning: Planning): Decision {
  const { kind, id, name } = definition;
  const live = planning.live(kind, name);
  const needs = needsOf(definition, planning);
  const explicit = planning.choices.rename?.[id];
  if (live === undefined && explicit === undefined) return make(needs);
  const found = live === undefined ? [] : differencesAs(definition, name, live, planning);
  const isAnew = kind === 'secret' && needs.given && planning.choices.conflicts?.[id] === 'replace';
  if (live !== undefined && explicit === undefined && found.length === 0 && !isAnew) {
    if (kind === 'config') return { action: 'leave' };
    const reason = 'Docker never reveals the value of a secret, so the existing one is kept.';
    return { action: 'leave', reason };
  }
  const policy = policyOf(planning.choices, id);
  const same = (other: Definition) =>
    differencesAs(definition, other.name, other, planning).length === 0;
  if (policy === 'rename' || explicit !== undefined) {
    return underOtherName(definition, planning, {
      same,
      create: (target) => make(needs, { target }),
    });
  }
  if (policy === 'skip') return { action: 'conflict', code: CODES.differs, differences: found };
  if (!isAnew && found.every((path) => path.startsWith('Labels'))) {
    return overwrite(found, 'Its labels are changed to those in the backup. Its content stays.');
  }
  const content = kind === 'secret' ? needs.value : textAt(definition.value, 'Spec', 'Data');
  const target = nameByContent(name, content ?? '');
  const there = planning.live(kind, target);
  const reason = `It can't be changed in place. The restored services use ${target}, and ${name} stays.`;
  if (there !== undefined && same(there)) return { action: 'leave', target, reason };
  if (planning.taken(kind, target)) {
    return cannot(CODES.nameTaken, `The name ${target} is taken.`);
  }
  return make(needs, { target, reason, differences: found });
}

interface Needs {
  asks?: { title: string; given: boolean; stored?: boolean };
  given: boolean;
  /** Base64. */
  value?: string;
  problem?: string;
}

function needsOf(definition: Definition, { payloads, source }: Planning): Needs {
  // A secret that a driver provides has no value of its own.
  const hasDriver = textAt(definition.value, 'Spec', 'Driver', 'Name') !== undefined;
  if (definition.kind !== 'secret' || hasDriver) return { given: false };
  const stored = source.secrets[definition.id];
  const payload = payloads[definition.id] ?? stored;
  const given = payload !== undefined && payload !== '';
  const problem = given ? payloadProblem(payload) : undefined;
  return {
    asks: {
      title: `Value of secret ${definition.name}`,
      given,
      ...(given && payload === stored && { stored: true }),
    },
    given: given && problem === undefined,
    ...defined({ value: payload, problem }),
  };
}

/** Returns what is wrong with a base64 secret value, if anything, without revealing the value. */
function payloadProblem(payload: string): string | undefined {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(payload) || payload.length % 4 !== 0) {
    return 'it is not base64';
  }
  const bytes = Buffer.byteLength(payload, 'base64');
  if (bytes === 0) return 'it is empty';
  if (bytes > MAX_SECRET_BYTES) {
    return `it has ${bytes} bytes, and the maximum is ${MAX_SECRET_BYTES}`;
  }
  return undefined;
}

function make({ asks, problem }: Needs, more: Partial<Decision> = {}): Decision {
  if (asks === undefined) return { action: 'create', ...more };
  if (problem !== undefined) {
    return {
      ...more,
      ...cannot(CODES.payloadUnusable, `Its value can't be used: ${problem}.`),
      asks,
    };
  }
  if (asks.given) {
    const reason = asks.stored === true ? { reason: 'Restored with its value.' } : {};
    return { action: 'create', ...reason, ...more, asks };
  }
  const reason =
    'Docker never reveals the value of a secret, so it is not in the backup. Enter it here.';
  return { ...more, ...cannot(CODES.payloadMissing, reason), asks };
}
