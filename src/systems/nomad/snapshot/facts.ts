import * as z from 'zod';
import type { SnapshotReport } from '../../../core/ports';
import { counted } from '../../../text/figures';

const count = z.number().catch(0);
const flag = z.boolean().catch(false);
const list = z.array(z.string()).catch([]);

const factsSchema = z.object({
  clusterId: z.string().optional().catch(undefined),
  /** The names of the record types that occur. */
  recordTypes: list,
  /** `<ID> <name>` of the client nodes. */
  nodes: list,
  /** The IDs of the nodes that were ready. */
  readyNodes: list,
  tokenAccessors: list,
  /** Variables whose key is not in the snapshot, as before Nomad 1.9. */
  variablesWithMissingKey: count,
  /** Also the active key, even if no variable uses it. */
  missingKeyIds: list,
  /** Variables whose key was removed by `nomad operator snapshot redact`, or does not decrypt. */
  variablesWithRedactedKey: count,
  /** Also the keys that no variable uses: Nomad signs workload identities with them. */
  redactedKeyIds: list,
  /** Variables whose key only an external key service can decrypt. */
  variablesWithExternalKey: count,
  /** See `Keyring.providerChoices`. Also of keys that no variable uses: a server needs all keys to start. */
  keyProviders: list,
  /** The providers other than the default. Only programs that read the JSON use it. */
  keyServices: list,
  /** `<namespace>/<path>` of one variable for each key. */
  sampleVariables: list,
  /** See `schedulingStopsOf`. */
  schedulingStops: list,
  /** `<namespace>/<ID>` of the jobs that were neither stopped nor finished. System jobs count as services. */
  serviceJobs: list,
  batchJobs: list,
  periodicJobs: list,
  /** `<namespace>/<ID>` of the jobs with a sticky volume. */
  stickyJobs: list,
  /** `<ID> <namespace>/<name>` of the dynamic host volumes. */
  hostVolumes: list,
  usesVault: flag,
  usesConsul: flag,
  usesHostVolumes: flag,
});

/** What a restore plan needs to know of a snapshot. A list has up to `MAX_LISTED` items; `counts` is always complete. */
export type NomadFacts = z.infer<typeof factsSchema>;

export const MAX_LISTED = 50_000;

export function nomadFactsOf({ facts }: Pick<SnapshotReport, 'facts'>): NomadFacts {
  return factsSchema.parse(facts);
}

/** Returns the settings of the scheduler that keep jobs from being placed, by their flags in Nomad's own tool. */
export function schedulingStopsOf(config: Record<string, unknown>): string[] {
  return [
    ...(config['PauseEvalBroker'] === true ? ['pause-eval-broker'] : []),
    ...(config['RejectJobRegistration'] === true ? ['reject-job-registration'] : []),
  ];
}

export interface KeyRemark {
  code: 'nomad.missingKeys' | 'nomad.redactedKeys';
  title: string;
  detail: string;
}

/** Names the root keys that the snapshot lacks. */
export function keyRemarks(facts: NomadFacts): KeyRemark[] {
  const remarks: KeyRemark[] = [];
  if (facts.missingKeyIds.length > 0) {
    const { variablesWithMissingKey: variables } = facts;
    remarks.push({
      code: 'nomad.missingKeys',
      title: `The snapshot lacks the keys for ${variables > 0 ? counted(variables, 'variable') : 'new variables and workload identities'}`,
      detail:
        "Before 1.9, and for some minutes after the upgrade, Nomad stores them in server/keystore in each server's data folder. Back up that folder too: " +
        "a new cluster can't use variables or workload identities without it.",
    });
  }
  if (facts.redactedKeyIds.length > 0) {
    remarks.push({
      code: 'nomad.redactedKeys',
      title: 'The keys of the snapshot were redacted',
      detail:
        `After a restore, ${counted(facts.variablesWithRedactedKey, 'variable')} can't be read, and none can be written. ` +
        'Use the snapshot from before "nomad operator snapshot redact".',
    });
  }
  return remarks;
}

/** Keeps a snapshot without usable keys from counting as restorable, also if it was imported. */
export function keyGaps(facts: NomadFacts): Pick<SnapshotReport, 'leftOut'> {
  const gaps = keyRemarks(facts).map(({ code, title, detail }) => ({
    cause: code,
    label: 'keys of variables missing',
    text: `${title}.`,
    next: detail,
  }));
  return gaps.length === 0 ? {} : { leftOut: { gaps } };
}
