// The first part of a set-up: a connection that works.
import { clusterNameProblem } from '../../core/model/model';
import { isSameConnection } from '../../core/config/sameConnection';
import { coreErrors, isCancellation, unlessCancelled } from '../../core/errors';
import { isCredentialError } from '../../core/verdict/failureCause';
import { cancel } from '../dialog';
import type { AddingCaller, ClusterChoice, TestResult } from './addingCaller';
import { type AnsweredDraft, askConnection, CREDENTIALS } from './askConnection';
import { connectionFields, type Draft } from './draft';
import { withOtherServers } from './otherServers';
import { setupFailure } from './probeAddress';
import { type NewProposal, readProposed } from './proposal';
import type { Wizard } from './wizard';

const CHANGE = 'Change Settings';
const TRY_AGAIN = 'Try Again';
const STOP = 'Stop Here';
const ADD_ANYWAY = 'Add Anyway';

export interface Connected {
  connection: Draft;
  tested: TestResult;
  /** The given name, or the best one that is free. */
  name: string;
}

/**
 * Asks until the test of a connection passes, or the user adds the cluster anyway.
 *
 * @param choose the first steps of the wizard, which select the cluster. A result that is no choice ends it.
 * @param asksAll what is known of the cluster is then only proposed
 */
export async function connectCluster<Other = never>(
  caller: AddingCaller,
  wizard: Wizard,
  choose: () => Promise<ClusterChoice | { other: Other }>,
  { asksAll = false } = {},
): Promise<Connected | { other: Other }> {
  const failed = new Set<ClusterChoice>();
  for (;;) {
    const answers = await wizard.run(async () => {
      const chosen = await choose();
      if ('other' in chosen) return chosen;
      const hasFailed = await wizard.step('settings', () => Promise.resolve(failed.has(chosen)));
      return { chosen, ...(await askDraft(caller, wizard, chosen, asksAll || hasFailed)) };
    });
    if ('other' in answers) return answers;
    const { chosen, draft, passed } = answers;
    const { tested, way } = passed
      ? { tested: passed, way: undefined }
      : await testWithRetries(caller, chosen, draft);
    if (way !== CHANGE || !('error' in tested)) return completed(caller, chosen, draft, tested);
    const isRefused = isCredentialError(tested.error.code, chosen.system);
    if (isRefused && wizard.rewindTo(CREDENTIALS)) continue;
    failed.add(chosen);
    wizard.rewindTo('settings');
  }
}

/** A cluster that was found is tested as it is. Only if that fails, the questions of its type follow. */
async function askDraft(
  caller: AddingCaller,
  wizard: Wizard,
  chosen: ClusterChoice,
  asksAll: boolean,
): Promise<{ draft: AnsweredDraft; passed?: TestResult }> {
  const { system, fields } = chosen;
  const known: Draft = { system, fields: { ...fields }, secrets: {} };
  const isGiven = caller.given?.cluster !== undefined && !asksAll;
  if (caller.found.includes(chosen) && !isGiven && !asksAll) {
    const passed = await wizard.step('test', () =>
      test(caller, chosen, known).catch(unlessCancelled(() => undefined)),
    );
    if (passed !== undefined) return { draft: known, passed };
  }
  const draft = isGiven
    ? known
    : await askConnection(
        caller,
        wizard,
        system,
        asksAll ? { proposed: fields } : withoutLogin(chosen),
      );
  await wizard.step('duplicate', () => confirmDuplicate(caller, draft, isGiven));
  return { draft };
}

/** The login of a found cluster has just failed its test, and would take precedence over one that the user enters. */
function withoutLogin(chosen: ClusterChoice): ClusterChoice {
  const logins = chosen.system.secretFields.flatMap((field) => [field, `${field}File`]);
  const others = Object.entries(chosen.fields).filter(([field]) => !logins.includes(field));
  return { ...chosen, fields: Object.fromEntries(others) };
}

async function test(
  caller: AddingCaller,
  chosen: ClusterChoice,
  draft: AnsweredDraft,
): Promise<TestResult> {
  const proposal: NewProposal = {
    name: proposedName(caller, chosen, draft.reached?.name),
    file: firstFile(caller),
    system: draft.system,
    entry: { connection: draft, encryptsByDefault: false },
  };
  const config = await readProposed(caller, proposal);
  const plain = { ...config, encryption: 'none' as const };
  return { status: await caller.test(plain, draft.system, draft.secrets) };
}

async function testWithRetries(
  caller: AddingCaller,
  chosen: ClusterChoice,
  draft: AnsweredDraft,
): Promise<{ tested: TestResult; way?: string }> {
  const { dialog } = caller;
  for (;;) {
    try {
      return { tested: await test(caller, chosen, draft) };
    } catch (thrown) {
      if (!dialog.canAsk || isCancellation(thrown)) throw thrown;
      const error = setupFailure(thrown);
      const needsNewLogin = draft.system.newLoginErrors?.includes(error.code);
      const ways = needsNewLogin ? [STOP, CHANGE] : [CHANGE, TRY_AGAIN];
      const way = await dialog.afterFailure('The connection test failed.', error, [
        ...ways,
        ADD_ANYWAY,
      ]);
      if (way === STOP) cancel();
      if (way !== TRY_AGAIN) return { tested: { error }, way };
    }
  }
}

async function completed(
  caller: AddingCaller,
  chosen: ClusterChoice,
  draft: AnsweredDraft,
  tested: TestResult,
): Promise<Connected> {
  const status = 'status' in tested ? tested.status : undefined;
  const site = caller.found.includes(chosen) ? status?.site?.name : draft.reached?.name;
  // Flags get exactly the addresses that they name.
  const mayAddServers = status !== undefined && caller.given?.cluster === undefined;
  const name = proposedName(caller, chosen, site);
  if (!mayAddServers) return { connection: draft, tested, name };
  const added = await withOtherServers(caller, draft, status);
  return { connection: added.draft, tested: { status: added.status }, name };
}

function proposedName(
  { given, takenNames }: AddingCaller,
  { name, system }: ClusterChoice,
  site: string | undefined,
): string {
  const numbered = takenNames.map((_, at) => `${system.id}-${at + 2}`);
  const isFree = (text: string | undefined) =>
    text !== undefined && clusterNameProblem(text, takenNames) === undefined;
  return given?.name ?? [name, site, system.id, ...numbered].find(isFree) ?? system.id;
}

export function firstFile({ files: [first] }: Pick<AddingCaller, 'files'>): string {
  if (first !== undefined) return first.file;
  throw coreErrors.unsupported({ message: 'This machine has no configuration file to add to.' });
}

/** A cluster may be added twice on purpose, with other settings. So flags only get a warning. */
async function confirmDuplicate(
  { configured, dialog }: AddingCaller,
  draft: Draft,
  isGiven: boolean,
): Promise<void> {
  const { system } = draft;
  const same = configured.find(
    (other) =>
      other.system === system.id &&
      isSameConnection(system, connectionFields(other.name, draft), other.connection),
  );
  if (same === undefined) return;
  const message = `This cluster is already added as "${same.name}".`;
  if (isGiven) {
    dialog.note(message, 'warning');
    return;
  }
  const question = { id: 'duplicate', prompt: `${message} Add it again?`, accept: 'Add Again' };
  if (await dialog.confirm({ ...question, proposed: 'no' })) return;
  throw coreErrors.cancelled({
    message: 'No cluster was added.',
    next: `Use "${same.name}", or start again with another address.`,
  });
}
