import { parseSelector, type RestoreChoices } from '../../../src/core/model/model';
import type { AnyRestorePlan } from '../../../src/core/model/plan';
import type { RunContext, SystemDefinition } from '../../../src/core/ports';
import { temporaryFolder } from '../../programs/folders';
import { ClusterSite, type SiteBackup } from '../clusterSite';

export const NAMES = ['trial-a', 'trial-b', 'trial-c'] as const;

/** A running cluster with objects that each store one word. `write` and `read` do not use our code. */
export interface TrialSubject {
  definition: SystemDefinition;
  address: () => string;
  /** The fields of a cluster at this address. */
  fields: (address: string, folder: string) => object | Promise<object>;
  secrets?: () => Record<string, string>;
  pathOf: (name: string) => string;
  write: (name: string, value: string) => Promise<unknown>;
  read: (name: string) => Promise<string | undefined>;
}

export class TrialSite extends ClusterSite {
  private constructor(
    private readonly subject: TrialSubject,
    folder: string,
    fields: object,
  ) {
    const { definition, secrets } = subject;
    super(
      definition,
      folder,
      {
        system: definition.id,
        encryption: 'none',
        timeouts: { connect: 300, headers: 300, idle: 300 },
        ...fields,
      },
      secrets?.(),
    );
  }

  static async make(subject: TrialSubject, address = subject.address()): Promise<TrialSite> {
    const { path } = await temporaryFolder('trial-site');
    const site = new TrialSite(subject, path, await subject.fields(address, path));
    await site.configure({});
    return site;
  }

  async writeAll(value: string): Promise<void> {
    for (const name of NAMES) await this.subject.write(name, value);
  }

  /** Returns the values by their paths. */
  async readAll(): Promise<Map<string, string | undefined>> {
    const values = new Map<string, string | undefined>();
    for (const name of NAMES) values.set(this.subject.pathOf(name), await this.subject.read(name));
    return values;
  }

  plan({ ref: source }: SiteBackup, { isWhole = false, safetyBackup = true }) {
    const only = NAMES.flatMap((name) => parseSelector(this.subject.pathOf(name)) ?? []);
    const choices: RestoreChoices = isWhole ? {} : { only, conflict: 'replace' };
    return this.operations.planRestore(
      { source, cluster: this.cluster, choices, safetyBackup },
      this.context(),
    );
  }

  restore(
    { ref: source }: SiteBackup,
    plan: AnyRestorePlan,
    keepsToPlan: boolean,
    given?: Partial<RunContext>,
  ) {
    return this.operations.restore(
      { source, cluster: this.cluster, plan, keepsToPlan },
      this.context(given),
    );
  }
}
