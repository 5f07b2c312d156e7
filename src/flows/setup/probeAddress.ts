import type { SecretLookup } from '../../core/config/secrets';
import {
  type ErrorInfo,
  hasCode,
  isCancellation,
  rewordError,
  toErrorInfo,
  unlessCancelled,
} from '../../core/errors';
import { GoBack } from '../dialog';
import type { Fields, SetupCaller } from './caller';
import { type Draft, resolveDraft } from './draft';
import type { StepDialog } from './wizard';

export interface ProbeResult {
  /** A summary to show with the next question: "connected: 1.8.7, dc1, healthy". */
  text?: string;
  /** A suggested name for the cluster. */
  name?: string | undefined;
  /** The cluster allows a backup without credentials. */
  allowsAnonymous?: boolean;
  /** The label of the choice whose variable is set for this address, and allows a backup. */
  workingLogin?: string | undefined;
}

type Prober = Pick<SetupCaller, 'machine' | 'secrets'>;

const PROBE_TIMEOUT_MS = 10_000;
const NO_RESPONSE = {
  code: 'http.timeout',
  category: 'failed' as const,
  message: `No response within ${PROBE_TIMEOUT_MS / 1000} seconds.`,
  next: 'Check the address and the network connection.',
};
/** Errors which show that the cluster responds, but needs what is asked next: certificates or a login. */
const NEEDS_CREDENTIALS =
  /\.(tlsUntrusted|tlsName|tlsClientCertificate|denied|tokenUnknown|badLogin)$/;

const CHANGE = 'Change Address';
const CONTINUE_ANYWAY = 'Continue Anyway';

/** The usual advice is for a cluster that has worked before, and may be lost. */
export function setupFailure(thrown: unknown): ErrorInfo {
  if (!hasCode(thrown, 'http.unreachable')) return toErrorInfo(thrown);
  const next = 'Check the address and its port, and that the cluster is running.';
  return toErrorInfo(rewordError(thrown, () => ({ next })));
}

/** Contacts a cluster with only its address, and asks what to do if nothing responds. */
export async function probeAddress(
  dialog: StepDialog,
  caller: Prober,
  draft: Draft,
): Promise<ProbeResult> {
  for (;;) {
    const timeout = AbortSignal.timeout(PROBE_TIMEOUT_MS);
    try {
      return await dialog.wait('Connecting…', (signal) =>
        probe(caller, draft, AbortSignal.any([signal, timeout])),
      );
    } catch (error) {
      if (error instanceof GoBack || (isCancellation(error) && !timeout.aborted)) throw error;
      const failure: ErrorInfo = timeout.aborted ? NO_RESPONSE : setupFailure(error);
      if (NEEDS_CREDENTIALS.test(failure.code)) return { text: 'connected' };
      const way = await dialog.afterFailure(
        'No supported cluster responds at this address.',
        { ...failure, message: failure.brief ?? failure.message },
        [CHANGE, 'Try Again', CONTINUE_ANYWAY],
      );
      if (way === CHANGE) throw new GoBack();
      if (way === CONTINUE_ANYWAY) return {};
    }
  }
}

async function probe(caller: Prober, draft: Draft, signal: AbortSignal): Promise<ProbeResult> {
  const cluster = await resolveDraft(draft);
  const { version, site, health } = await caller.machine.call('status', { cluster }, { signal });
  const facts = [version, site?.name, health].filter((fact) => fact !== undefined);
  const logins = health === 'noLeader' ? {} : await probeLogins(caller, draft, signal);
  return { text: `connected: ${facts.join(', ')}`, name: site?.name, ...logins };
}

/**
 * A connection that names no login uses the variables of the vendor's tool, if they are for its address. So its success
 * does not show that the cluster needs no login. No variable is sent to another address.
 */
async function probeLogins(
  { machine, secrets }: Prober,
  draft: Draft,
  signal: AbortSignal,
): Promise<Pick<ProbeResult, 'allowsAnonymous' | 'workingLogin'>> {
  const { setup = [], secretFields } = draft.system;
  const choices = setup.flatMap((question) => (question.kind === 'choice' ? question.options : []));
  const allowsBackup = async (fields: Fields, lookup?: SecretLookup) => {
    const cluster = await resolveDraft(
      { ...draft, fields: { ...draft.fields, ...fields } },
      lookup,
    );
    await machine.call('status', { cluster, testAccess: true }, { signal });
    return true;
  };
  const works = (...login: Parameters<typeof allowsBackup>) =>
    allowsBackup(...login).catch(unlessCancelled(() => false));
  if (!choices.some(({ anonymous }) => anonymous) || !(await works({}))) return {};
  const variables = choices.filter(({ set = {} }) => secretFields.some((field) => field in set));
  // Without a lookup, a named login has no value, and nothing takes its place.
  const unset = variables[0]?.set;
  if (unset === undefined || (await works(unset))) return { allowsAnonymous: true };
  for (const { label, set = {} } of variables)
    if (await works(set, secrets.stored)) return { workingLogin: label };
  return {};
}
