import { defined } from '../../../../core/util/defined';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { listAt, textAt } from '../../../shared/jsonValues';
import { type Definition, RESTORED_LABEL } from '../../archive/layout';
import { differencesUnderName } from '../../changes/expectedState';
import {
  cannotRestore,
  BLOCKER_CODES,
  nameByContent,
  decideOverwrite,
  decideRename,
  type Decision,
  type ObjectDecision,
  type PlanInput,
  type Planning,
} from '../../changes/model';

/** The largest secret: one byte below the limit in swarmkit api/validation/secrets.go. */
const MAX_SECRET_BYTES = 511_999;

/** Decides how to restore a secret or config. Only labels can be changed in place. Different data needs a new name. */
export function decideSecretOrConfig(definition: Definition, planning: Planning): ObjectDecision {
  const { kind, id, name } = definition;
  const live = planning.findLive(kind, name);
  const input = secretInputOf(definition, planning);
  const explicit = planning.choices.rename?.[id];
  if (live === undefined && explicit === undefined) {
    const creation = decideCreation(input);
    if (creation.code !== BLOCKER_CODES.payloadMissing || !isLeftover(definition, planning))
      return creation;
    const reason = 'No service uses it, and the backup lacks its value. So it is not created.';
    return { action: 'leave', reason, ...defined({ asks: input.asks }) };
  }
  const differences = [
    ...(live === undefined ? [] : differencesUnderName(definition, name, live, planning)),
    ...(hasOtherValue(definition, planning) ? ['Data'] : []),
  ];
  const isReplaced =
    kind === 'secret' && input.given && planning.choices.conflicts?.[id] === 'replace';
  if (live !== undefined && explicit === undefined && differences.length === 0 && !isReplaced) {
    if (kind === 'config') return { action: 'leave' };
    const reason = 'Docker never reveals the value of a secret, so the existing one is kept.';
    return { action: 'leave', reason };
  }
  const policy = conflictPolicyOf(planning.choices, id);
  const same = (other: Definition) =>
    differencesUnderName(definition, other.name, other, planning).length === 0;
  if (policy === 'rename' || explicit !== undefined) {
    return decideRename(definition, planning, {
      same,
      create: (target) => decideCreation(input, { target }),
    });
  }
  if (policy === 'skip') return { action: 'conflict', code: BLOCKER_CODES.differs, differences };
  if (!isReplaced && differences.every((path) => path.startsWith('Labels'))) {
    return decideOverwrite(
      differences,
      'Its labels are changed to those in the backup. Its content stays.',
    );
  }
  const content = kind === 'secret' ? input.value : textAt(definition.value, 'Spec', 'Data');
  const target = nameByContent(name, content ?? '');
  const existing = planning.findLive(kind, target);
  const stackNote =
    definition.stack === undefined ? '' : ` Give it "name: ${target}" in the stack file.`;
  const reason = `It can't be changed in place. The restored services use ${target}, and ${name} stays.${stackNote}`;
  if (existing !== undefined && same(existing)) return { action: 'leave', target, reason };
  if (planning.isNameTaken(kind, target)) {
    return cannotRestore(BLOCKER_CODES.nameTaken, `The name ${target} is taken.`);
  }
  return decideCreation(input, { target, reason, differences });
}

/** Whether a secret is selected only with its stack, which works without it. A rotation leaves such secrets. */
function isLeftover({ name, stack }: Definition, { choices, source }: Planning): boolean {
  const selects = (kind: string, selected: string | undefined) =>
    choices.only?.some((selector) => selector.kind === kind && selector.name === selected) === true;
  const isUsed = source.definitions.some(({ value }) =>
    listAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Secrets').some(
      (secret) => textAt(secret, 'SecretName') === name,
    ),
  );
  return selects('stack', stack) && !selects('secret', name) && !isUsed;
}

/** A value never changes under one ID. A secret that a restore has created has the ID of its original in a label. */
export function valueIdOf({ value }: Definition): string | undefined {
  return textAt(value, 'Spec', 'Labels', RESTORED_LABEL) ?? textAt(value, 'ID');
}

export function isRecreatedSecret(id: string, { source, target }: PlanInput): boolean {
  if (target.swarmId === undefined || source.manifest.swarm?.id !== target.swarmId) return false;
  const [saved, live] = [source, target].map(({ definitions }) =>
    definitions.find((definition) => definition.id === id),
  );
  // A secret that a driver provides has no value of its own.
  if (saved?.kind !== 'secret' || textAt(saved.value, 'Spec', 'Driver', 'Name')) return false;
  return saved.value.ID !== undefined && live !== undefined && valueIdOf(saved) !== valueIdOf(live);
}

/**
 * A value that no task shows counts as another one if the user replaces what differs, or if an earlier restore has
 * given the backup's value a new name.
 */
function hasOtherValue({ id, name }: Definition, planning: Planning): boolean {
  const stored = planning.source.secrets[id];
  if (stored === undefined || !isRecreatedSecret(id, planning)) return false;
  const { facts, choices } = planning;
  const compared = facts.secrets?.get(id);
  if (compared !== undefined) return compared === 'differs';
  // The first draft of a plan has asked no task yet.
  if (facts.secrets !== undefined && conflictPolicyOf(choices, id) === 'replace') return true;
  return planning.findLive('secret', nameByContent(name, stored)) !== undefined;
}

interface SecretInput {
  asks?: ObjectDecision['asks'];
  given: boolean;
  /** Base64. */
  value?: string;
  problem?: string;
}

function secretInputOf(definition: Definition, { payloads, source }: Planning): SecretInput {
  // A secret that a driver provides has no value of its own.
  const hasDriver = textAt(definition.value, 'Spec', 'Driver', 'Name') !== undefined;
  if (definition.kind !== 'secret' || hasDriver) return { given: false };
  const stored = source.secrets[definition.id];
  const secretValue = payloads[definition.id] ?? stored;
  const given = secretValue !== undefined && secretValue !== '';
  const problem = given ? secretValueProblem(secretValue) : undefined;
  return {
    asks: {
      title: `Value of secret ${definition.name}`,
      given,
      ...(given && secretValue === stored && { stored: true }),
    },
    given: given && problem === undefined,
    ...defined({ value: secretValue, problem }),
  };
}

/** Returns what is wrong with a base64 secret value, if anything, without revealing the value. */
function secretValueProblem(secretValue: string): string | undefined {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(secretValue) || secretValue.length % 4 !== 0) {
    return 'it is not base64';
  }
  const bytes = Buffer.byteLength(secretValue, 'base64');
  if (bytes === 0) return 'it is empty';
  if (bytes > MAX_SECRET_BYTES) {
    return `it has ${bytes} bytes, and the maximum is ${MAX_SECRET_BYTES}`;
  }
  return undefined;
}

function decideCreation(
  { asks, problem }: SecretInput,
  more: Partial<Decision> = {},
): ObjectDecision {
  if (asks === undefined) return { action: 'create', ...more };
  if (problem !== undefined) {
    return {
      ...more,
      ...cannotRestore(BLOCKER_CODES.payloadUnusable, `Its value can't be used: ${problem}.`),
      asks,
    };
  }
  if (asks.given) {
    const reason = asks.stored === true ? { reason: 'Restored with its value.' } : {};
    return { action: 'create', ...reason, ...more, asks };
  }
  const reason = 'The backup lacks its value, so you have to supply it.';
  return { ...more, ...cannotRestore(BLOCKER_CODES.payloadMissing, reason), asks };
}
