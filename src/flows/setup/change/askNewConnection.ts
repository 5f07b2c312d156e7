// Another address or login for a cluster that is in the configuration.
import { isStored } from '../../../core/backups/backup';
import { hasSameIdentity } from '../../../core/backups/clusterIdentity';
import { editConfig } from '../../../core/config/edit';
import type { ClusterConfig } from '../../../core/config/parse';
import { secretNeeds } from '../../../core/config/secretNeeds';
import { isCancellation } from '../../../core/errors';
import type { ClusterStatus } from '../../../core/model/model';
import type { SetupQuestion, SystemDefinition } from '../../../core/ports';
import { cancel } from '../../dialog';
import { askConnection, asksForSecret } from '../askConnection';
import type { Fields, SetupCaller } from '../caller';
import { resolveDraft } from '../draft';
import { setupFailure } from '../probeAddress';
import { readProposed } from '../proposal';
import { readSetupState } from '../setupState';
import { unusedReference } from '../unusedReference';
import { Wizard } from '../wizard';
import { type Revision, withEdit } from './revision';

const CHANGE = 'Change Settings';
const TRY_AGAIN = 'Try Again';
const STOP = 'Stop Here';
const ADDRESS = { icon: 'globe', label: 'Address' };
const LOGIN = { icon: 'key', label: 'Login' };

interface Answers {
  /** The fields that are written. Those that are undefined are removed. */
  fields: Fields;
  typed: Readonly<Record<string, string>>;
}

/** Asks until a connection passes its test. Returns the revision unchanged if the user declines another cluster. */
export async function askNewConnection(
  caller: SetupCaller,
  revision: Revision,
  present: ClusterConfig,
): Promise<Revision> {
  const wizard = new Wizard(caller.dialog);
  for (;;) {
    const answers = await wizard.run(() => ask(caller, wizard, revision.system, present));
    const changed = await withAnswers(caller, revision, present, answers);
    const config = await readProposed(caller, changed);
    const status = await testWithRetries(caller, changed, config);
    if (status !== undefined)
      return (await acceptsCluster(caller, changed, config, status)) ? changed : revision;
    wizard.rewindTo('settings');
  }
}

async function ask(
  caller: SetupCaller,
  wizard: Wizard,
  system: SystemDefinition,
  { connection }: ClusterConfig,
): Promise<Answers> {
  // A list selects what is backed up, which stays as it is.
  const questions = (system.setup ?? []).filter(({ kind }) => kind !== 'list');
  const loginAt = questions.findIndex(asksForSecret);
  const ofAddress = loginAt < 0 ? questions : questions.slice(0, loginAt);
  const ofLogin = questions.slice(ofAddress.length);
  await wizard.step('settings', () => Promise.resolve());
  const part = await wizard.step('part', (dialog) =>
    dialog.pick({
      id: 'part',
      prompt: 'Select what to change',
      choices: [{ ...ADDRESS, description: system.secretBinding(connection) }, LOGIN],
      given: ofLogin.length === 0 ? ADDRESS : undefined,
    }),
  );
  const answer = async (setup: SetupQuestion[], kept: Fields, replaced: string[]) => {
    const known = { fields: omit(kept, replaced), proposed: connection };
    const { fields, secrets } = await askConnection(caller, wizard, { ...system, setup }, known);
    return { fields: Object.fromEntries(replaced.map((name) => [name, fields[name]])), secrets };
  };
  const isMoving = part.label === ADDRESS.label;
  // The probe of a new address gets no login, so it starts with no field at all.
  const address = isMoving ? (await answer(ofAddress, {}, fieldsOf(ofAddress))).fields : {};
  const moved = { ...connection, ...address };
  const asked = fieldsOf(ofLogin);
  const secrets = system.secretFields.filter((name) => isMoving || asked.includes(name));
  const secretSources = secrets.flatMap((name) => [name, `${name}File`]);
  const hasSecret = secretSources.some((name) => connection[name] !== undefined);
  if (isMoving && hasSecret && (await keepsLogin(wizard, system.secretBinding(moved))))
    return { fields: address, typed: {} };
  const login = await answer(ofLogin, moved, [...asked, ...secretSources]);
  return { fields: { ...address, ...login.fields }, typed: login.secrets };
}

async function keepsLogin(wizard: Wizard, address: string): Promise<boolean> {
  const keep = { icon: 'check', label: 'Keep the login', detail: `It is sent to ${address}` };
  const other = { icon: 'key', label: 'Enter another login' };
  const prompt = `Select the login for ${address}`;
  const question = { id: 'login', title: 'Login', prompt, inline: prompt };
  const chosen = await wizard.step('login', (dialog) =>
    dialog.pick({ ...question, choices: [keep, other], hasNoDefault: true }),
  );
  return chosen.label === keep.label;
}

/** Returns all fields that any answer to these questions sets. */
function fieldsOf(questions: readonly SetupQuestion[]): string[] {
  return questions.flatMap((question) =>
    question.kind === 'choice'
      ? question.options.flatMap(({ set = {}, ask = [] }) => [
          ...Object.keys(set),
          ...fieldsOf(ask),
        ])
      : question.field,
  );
}

function omit(fields: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

/** A typed secret gets a new name, because the schedules would send the secret of the old name to the new address. */
async function withAnswers(
  caller: SetupCaller,
  revision: Revision,
  present: ClusterConfig,
  { fields, typed }: Answers,
): Promise<Revision> {
  const written = { ...fields };
  const login = { ...typed };
  for (const field of Object.keys(typed))
    written[field] = await unusedReference(caller, present, field);
  for (const need of secretNeeds({ ...present, encryption: 'none' }, revision.system)) {
    if (need.field in written || 'env' in need.reference) continue;
    const value = revision.login?.[need.field] ?? (await caller.secrets.storedOrPrompt(need));
    if (value !== undefined) login[need.field] = value;
  }
  return withEdit({ ...revision, login }, (before, cluster) =>
    Object.entries(written).reduce(
      (text, [field, value]) => editConfig(text, ['clusters', cluster, field], value),
      before,
    ),
  );
}

/** Returns undefined if the user wants to change the settings. */
async function testWithRetries(
  { dialog, machine, secrets }: SetupCaller,
  { system, login }: Revision,
  { connection, policy }: ClusterConfig,
): Promise<ClusterStatus | undefined> {
  for (;;) {
    try {
      // A draft has no name, so nothing that this address reports is recorded for the cluster.
      const draft = { system, fields: connection, secrets: { ...login } };
      const cluster = await resolveDraft(draft, secrets.stored);
      return await dialog.wait('Testing the connection…', (signal) =>
        machine.call('status', { cluster, testAccess: true, mode: policy?.mode }, { signal }),
      );
    } catch (error) {
      if (isCancellation(error)) throw error;
      const title = 'The connection test failed, so nothing was changed.';
      const way = await dialog.afterFailure(title, setupFailure(error), [CHANGE, TRY_AGAIN, STOP]);
      if (way === STOP) cancel();
      if (way === CHANGE) return undefined;
    }
  }
}

/** Another cluster is right if it replaces a lost one. */
async function acceptsCluster(
  { dialog, machine }: SetupCaller,
  { system }: Revision,
  config: ClusterConfig,
  { origin }: ClusterStatus,
): Promise<boolean> {
  const { newest } = await readSetupState(machine, { cluster: config });
  const source = newest && isStored(newest) ? newest.files[0].manifest.source : undefined;
  if (hasSameIdentity(source, origin) !== false) return true;
  return dialog.confirm({
    id: 'otherCluster',
    prompt: `Use another cluster as "${config.name}"?`,
    mustRead: [
      `The backups are not of the cluster at ${system.secretBinding(config.connection)}.`,
      'If it replaces a lost cluster, restore a backup into it next.',
    ],
    accept: 'Use This Cluster',
    proposed: 'no',
  });
}
