import { isCancellation, toErrorInfo } from '../../core/errors';
import { BACK } from '../ui';
import type { Step, Ui } from '../ui';
import type { DraftCluster } from './draftCluster';

/** The result of probing a cluster's address. */
export interface Reached {
  /** A summary to show with the next question: "connected: 1.8.7, dc1, healthy". */
  text: string;
  /** A suggested name for the cluster. */
  name?: string | undefined;
}

/** Contacts a cluster using only its address. */
export type Reach = (cluster: DraftCluster, signal: AbortSignal) => Promise<Reached>;

const PATIENCE = 10_000;
/** Errors which show that the cluster responds, but needs what is asked next: certificates or a login. */
const WANTS_MORE = /\.(tlsUntrusted|tlsName|tlsClientCertificate|denied|tokenUnknown|badLogin)$/;

const CHANGE = { icon: 'edit', label: 'Change Address', id: 'change' };
const AGAIN = { icon: 'refresh', label: 'Try Again', id: 'again' };
/** Removes the address that was just typed, because a quick pick shows only one line. */
const KNOWN = /^Could not connect to .*: (?=.)/;
/** The placeholder name of a draft in error messages. */
const UNNAMED = ' "new"';
const GO_ON = {
  icon: 'arrow-right',
  label: 'Continue Anyway',
  detail: 'You can add the cluster while it is offline',
  id: 'on',
};

/** Probes the address, and asks what to do if nothing responds. `BACK` returns to the address. */
export async function askReached(
  ui: Ui,
  step: Step,
  reach: (signal: AbortSignal) => Promise<Reached>,
): Promise<Reached | typeof BACK | undefined> {
  for (;;) {
    const left = new AbortController();
    const late = AbortSignal.timeout(PATIENCE);
    const asking = reach(AbortSignal.any([left.signal, late]));
    let why: { message: string; next: string };
    try {
      const answer = await ui.busyStep(step, 'Connecting…', asking);
      if (answer !== 'loaded') {
        left.abort();
        asking.catch(() => undefined);
        return answer;
      }
      return await asking;
    } catch (error) {
      if (isCancellation(error) && !late.aborted) return undefined;
      const { code, message, next } = toErrorInfo(error);
      if (WANTS_MORE.test(code)) return { text: 'connected' };
      why = late.aborted
        ? {
            message: `No response within ${PATIENCE / 1000} seconds.`,
            next: 'Check the address and the network connection.',
          }
        : {
            message: `${message.replace(KNOWN, 'Could not connect: ').replace(UNNAMED, '')} [${code}]`,
            next,
          };
    }
    const items = [{ ...CHANGE, detail: why.message }, { ...AGAIN, detail: why.next }, GO_ON];
    const picked = await ui.pickStep(step, items, 'No supported cluster responds at this address');
    if (picked === undefined || picked === BACK || picked.id === 'change') {
      return picked === undefined ? undefined : BACK;
    }
    if (picked.id === 'on') return { text: '' };
  }
}
