import { isDeepStrictEqual } from 'node:util';
import { advise, commandPart, fixedBy, nextStep, perCaller } from '../../core/advice';
import { HEARTBEAT_TIMES_ADVICE, MAIL_CA_ADVICE } from '../../core/agent/recipientAdvice';
import { configErrors } from '../../core/config/configErrors';
import { addRecipient } from '../../core/config/edit';
import { formerRecipients } from '../../core/config/formerRecipients';
import { recipientTitle } from '../../core/config/hookName';
import type { Hook } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import { tellsSomebody } from '../../core/config/tellsSomebody';
import { hookNeeds } from '../../core/config/secretNeeds';
import type { SecretNeed, SecretReference } from '../../core/config/secrets';
import { isCancellation, toErrorInfo } from '../../core/errors';
import { SETUP_COMMAND } from '../../core/schedule/scheduleRunner';
import type { NewRecipientResult } from '../../runtime/notifications/scheduleTests';
import { truncatedListText } from '../../text/figures';
import type { Choice } from '../dialog';
import { RECIPIENT_TYPES, type RecipientType } from './askRecipient';
import type { SetupCaller } from './caller';
import { Wizard } from './wizard';
import { giveToSchedules } from './recipientSecrets';
import { unusedReference } from './unusedReference';

const KEEP = 'Keep';
const CHANGE = 'Change Settings';
const TRY_AGAIN = 'Try Again';
const ENTER_CA = 'Enter CA File';
const SKIP = 'Skip';
const NOT_DELIVERED = 'The test was not delivered.';
const VARIABLES_ADVICE = perCaller(
  `The schedules have sent this test. To give them the variables of your shell, run "${SETUP_COMMAND}" again.`,
  'The schedules have sent this test, with the variables from the time when you started them.',
);

/** A type, the recipient of another cluster, or neither to end the journey. */
type RecipientChoice = Choice & Partial<RecipientType> & { hook?: Hook };

/** A recipient that is not in the configuration yet. */
export interface NewRecipient {
  hook: Hook;
  /** They are only in memory until the recipient is added. */
  typed?: ReadonlyMap<SecretReference, string>;
  /** It is proposed because another cluster has it. */
  isShared?: boolean;
  /** The schedules have sent its test. */
  isTestedBySchedules?: boolean | undefined;
}

/**
 * Asks who is told about a cluster, and adds each recipient whose test arrives. Call it before the schedules start,
 * because it stores secrets. A script is not asked.
 */
export async function offerAlerts(caller: SetupCaller, cluster: ClusterConfig): Promise<void> {
  const { dialog } = caller;
  if (!dialog.canAsk) return;
  // They are only named, because whoever can write to the location may have changed them.
  const former = truncatedListText(formerRecipients(cluster.off, cluster.policy));
  if (former !== '') {
    const text = `These recipients are off since the recovery: ${former}. Add again those that you trust.`;
    dialog.note(text, 'important');
  }
  const tried: Hook[] = [];
  await dialog.skippable(async () => {
    for (;;) {
      const { config, clusters } = await readClusters(caller, cluster);
      const known = knownRecipients(clusters, [...tried, ...(config.policy?.notices ?? [])]);
      const end = tellsSomebody(config.policy)
        ? { icon: 'check', label: 'Done', description: 'nobody else' }
        : { icon: 'bell-slash', label: 'Nobody', description: 'you can add a recipient later' };
      const answer = await askNewRecipient(caller, config, [...known, end, ...RECIPIENT_TYPES]);
      if ('ended' in answer) return;
      if (answer.hasArrived) await save(caller, config, answer.recipient);
      tried.push(answer.recipient.hook);
    }
  });
  const { name, policy } = (await readClusters(caller, cluster)).config;
  const stillOff = truncatedListText(formerRecipients(cluster.off, policy));
  const gaps = [
    !tellsSomebody(policy) && `Nobody is told if backups of ${name} stop.`,
    stillOff !== '' && `These recipients stay off: ${stillOff}.`,
  ].filter(Boolean);
  if (gaps.length > 0) {
    const step = fixedBy(advise`To change that, run ${commandPart('addRecipient', name)}.`);
    dialog.note([...gaps, dialog.nextStep(step)].join(' '), 'important');
  }
}

async function readClusters(caller: SetupCaller, { name, file }: ClusterConfig) {
  const text = await caller.readConfig(file);
  const { clusters } = await caller.machine.call('parseConfiguration', { file, text });
  const config = clusters.find((cluster) => cluster.name === name);
  if (config !== undefined) return { config, clusters };
  throw configErrors.invalid({ message: `${file} has no valid cluster "${name}".` });
}

/** Each cluster needs its own heartbeat, and a command may be written for its cluster. So neither is proposed. */
export function knownRecipients(clusters: readonly ClusterConfig[], except: readonly Hook[]) {
  const seen = [...except];
  const choices: (Choice & { hook: Hook })[] = [];
  for (const { name, policy } of clusters) {
    for (const hook of policy?.notices ?? []) {
      if ('command' in hook || seen.some((other) => isDeepStrictEqual(other, hook))) continue;
      seen.push(hook);
      choices.push({
        icon: 'bell',
        label: recipientTitle(hook),
        description: `as for ${name}`,
        hook,
      });
    }
  }
  return choices;
}

/** Asks for a recipient, and sends a test. `ended` is the label of a choice that is no recipient. */
export async function askNewRecipient(
  caller: SetupCaller,
  config: ClusterConfig,
  choices: readonly RecipientChoice[],
): Promise<{ recipient: NewRecipient; hasArrived: boolean } | { ended: string }> {
  const wizard = new Wizard(caller.dialog);
  for (;;) {
    const draft = await wizard.run(() => askDraft(caller, config, wizard, choices));
    if ('ended' in draft) return draft;
    // Enter alone must get past the broken recipient of another cluster.
    const isKnown = choices.some(({ hook }) => hook === draft.hook);
    const ways = isKnown ? [SKIP, TRY_AGAIN] : [CHANGE, TRY_AGAIN, SKIP];
    let way = TRY_AGAIN;
    while (way === TRY_AGAIN || way === ENTER_CA) {
      if (way === ENTER_CA) draft.hook = await withCaFile(caller, draft.hook);
      way = await sendTest(caller, config, draft, ways);
    }
    if (way !== CHANGE) return { recipient: draft, hasArrived: way === KEEP };
    wizard.rewindTo('settings');
  }
}

async function askDraft(
  caller: SetupCaller,
  config: ClusterConfig,
  wizard: Wizard,
  choices: readonly RecipientChoice[],
): Promise<NewRecipient | { ended: string }> {
  const who = tellsSomebody(config.policy) ? 'who else' : 'who';
  const prompt = `Select ${who} is told if backups of ${config.name} stop`;
  const { label, hook, ask } = await wizard.step('alerts', (dialog) =>
    dialog.pick({ id: 'alerts', prompt, choices }),
  );
  const typed = new Map<SecretReference, string>();
  if (ask === undefined) return hook === undefined ? { ended: label } : { hook, typed };
  // A correction starts here.
  await wizard.step('settings', () => Promise.resolve());
  const asked = await ask({
    input: (question) =>
      wizard.step(question.id, (dialog) =>
        dialog.input({ ...question, title: label, inline: question.prompt }),
      ),
    async secret(purpose, value) {
      const reference = await unusedReference(caller, config, purpose);
      typed.set(reference, value);
      return reference;
    },
  });
  return { hook: asked, typed };
}

/** The path is typed, because the file may be on a server. */
async function withCaFile({ dialog }: SetupCaller, hook: Hook): Promise<Hook> {
  if (!('mail' in hook)) return hook;
  const caFile = await dialog.input({
    id: 'mailCaFile',
    prompt: 'Enter the full path of the CA file, on the machine that makes the backups',
    proposed: hook.caFile,
    problemOf: (text) => (text === '' ? 'Enter the path of the file.' : undefined),
  });
  return { ...hook, caFile };
}

function needsOf(hook: Hook, { name, file }: ClusterConfig): SecretNeed[] {
  return Object.values(hookNeeds(hook, 'policy', name, file));
}

/** Returns how the user wants to continue. */
async function sendTest(
  { dialog, machine, secrets: { stored } }: SetupCaller,
  config: ClusterConfig,
  recipient: NewRecipient,
  ways: readonly string[],
): Promise<string> {
  const { hook, typed = new Map<SecretReference, string>() } = recipient;
  let result: NewRecipientResult;
  try {
    const secrets: { need: SecretNeed; value: string | undefined }[] = [];
    for (const need of needsOf(hook, config))
      if (!typed.has(need.reference)) secrets.push({ need, value: await stored(need) });
    const params = { config, hook, typed: [...typed], secrets };
    result = await dialog.wait('Sending a test', (signal) =>
      machine.call('testRecipient', params, { signal }),
    );
  } catch (error) {
    if (isCancellation(error)) throw error;
    return dialog.afterFailure(NOT_DELIVERED, toErrorInfo(error), ways);
  }
  const { error, isBySchedules, note } = result;
  recipient.isTestedBySchedules = isBySchedules;
  if (note !== undefined) dialog.note(note, 'important');
  if (error !== undefined) {
    const needsCa = error.next === MAIL_CA_ADVICE && ways.includes(CHANGE);
    const step = nextStep(isBySchedules ? advise`${error.next} ${VARIABLES_ADVICE}` : error.next);
    const info = { ...error, ...step, category: 'failed' } as const;
    return dialog.afterFailure(NOT_DELIVERED, info, needsCa ? [ENTER_CA, CHANGE, SKIP] : ways);
  }
  const replaces = 'heartbeat' in hook && config.policy?.heartbeat !== undefined;
  // A service also accepts a mistyped mailbox or topic.
  const hasArrived = await dialog.either({
    id: 'testArrived',
    prompt: `A test was sent. Did it arrive?${replaces ? ' Yes replaces the present heartbeat.' : ''}`,
    yes: { icon: 'check', label: 'Yes', description: 'add this recipient' },
    no: { icon: 'close', label: 'No' },
    proposed: 'yes',
  });
  if (hasArrived) return KEEP;
  return ways.includes(CHANGE) ? CHANGE : SKIP;
}

export async function storeRecipientSecrets(
  caller: SetupCaller,
  config: ClusterConfig,
  { hook, typed, isTestedBySchedules }: NewRecipient,
): Promise<void> {
  for (const need of needsOf(hook, config)) {
    const value = typed?.get(need.reference);
    if (value === undefined || !('secret' in need.reference)) continue;
    await caller.secrets.store(need, value);
    await giveToSchedules(caller, config, need.reference.secret, value, isTestedBySchedules);
  }
}

/** The secrets come first, because running schedules use a recipient as soon as the file changes. */
async function save(caller: SetupCaller, config: ClusterConfig, recipient: NewRecipient) {
  const { hook } = recipient;
  await storeRecipientSecrets(caller, config, recipient);
  await caller.changeConfig(config.file, (text) => addRecipient(text, config.name, hook));
  caller.dialog.note(
    'heartbeat' in hook
      ? `Saved the heartbeat of ${config.name}. ${HEARTBEAT_TIMES_ADVICE}`
      : `Alerts of ${config.name} now go to ${recipientTitle(hook)}.`,
  );
}
