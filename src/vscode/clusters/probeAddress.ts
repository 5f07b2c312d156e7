import { isCancellation, toErrorInfo } from '../../core/errors';
import { BACK } from '../ui/ui';
import type { Step, Ui } from '../ui/ui';
import type { DraftCluster } from './draftCluster';

/** The result of probing a cluster's address. */
export interface ProbeResult {
  /** A summary to show with the next question: "connected: 1.8.7, dc1, healthy". */
  text: string;
  /** A suggested name for the cluster. */
  name?: string | undefined;
  /** The cluster allows a backup without credentials. */
  allowsAnonymous?: boolean;
}

/** Contacts a cluster using only its address. */
export type Probe = (cluster: DraftCluster, signal: AbortSignal) => Promise<ProbeResult>;

const PROBE_TIMEOUT_MS = 10_000;
/** Errors which show that the cluster responds, but needs what is asked next: certificates or a login. */
const NEEDS_CREDENTIALS =
  /\.(tlsUntrusted|tlsName|tlsClientCertificate|denied|tokenUnknown|badLogin)$/;

const CHANGE = { icon: 'edit', label: 'Change Address', id: 'change' };
const TRY_AGAIN = { icon: 'refresh', label: 'Try Again', id: 'again' };
const CONTINUE_ANYWAY = {
  icon: 'arrow-right',
  label: 'Continue Anyway',
  detail: 'You can add the cluster while it is offline',
  id: 'on',
};

/** Probes the address, and asks what to do if nothing responds. `BACK` returns to the address. */
export async function probeAddress(
  ui: Ui,
  step: Step,
  probe: (signal: AbortSignal) => Promise<ProbeResult>,
): Promise<ProbeResult | typeof BACK | undefined> {
  for (;;) {
    const controller = new AbortController();
    const timeout = AbortSignal.timeout(PROBE_TIMEOUT_MS);
    const probing = probe(AbortSignal.any([controller.signal, timeout]));
    let failure: { message: string; next: string };
    try {
      const answer = await ui.busyStep(step, 'Connecting…', probing);
      if (answer !== 'loaded') {
        controller.abort();
        probing.catch(() => undefined);
        return answer;
      }
      return await probing;
    } catch (error) {
      if (isCancellation(error) && !timeout.aborted) return undefined;
      const { code, message, brief = message, next } = toErrorInfo(error);
      if (NEEDS_CREDENTIALS.test(code)) return { text: 'connected' };
      failure = timeout.aborted
        ? {
            message: `No response within ${PROBE_TIMEOUT_MS / 1000} seconds.`,
            next: 'Check the address and the network connection.',
          }
        : { message: `${brief} [${code}]`, next };
    }
    const items = [
      { ...CHANGE, detail: failure.message },
      { ...TRY_AGAIN, detail: failure.next },
      CONTINUE_ANYWAY,
    ];
    const picked = await ui.pickStep(step, items, 'No supported cluster responds at this address');
    if (picked === undefined || picked === BACK || picked.id === 'change') {
      return picked === undefined ? undefined : BACK;
    }
    if (picked.id === 'on') return { text: '' };
  }
}
