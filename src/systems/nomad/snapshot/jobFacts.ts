import type { RecordFields } from '../../shared/raft/msgpack';
import { MAX_LISTED, type NomadFacts } from './facts';
import { listedFields, nameAt } from './records';

/** Collects what the jobs of a snapshot do after a restore, and what they depend on. */
export class JobFacts {
  readonly facts = {
    serviceJobs: [] as string[],
    batchJobs: [] as string[],
    periodicJobs: [] as string[],
    stickyJobs: [] as string[],
    usesVault: false as boolean,
    usesConsul: false as boolean,
    usesHostVolumes: false as boolean,
  } satisfies Partial<NomadFacts>;

  add(job: RecordFields): void {
    const { facts } = this;
    const list = (names: string[]) => {
      if (names.length < MAX_LISTED) names.push(`${nameAt(job, 'Namespace')}/${nameAt(job, 'ID')}`);
    };
    const groups = listedFields(job, 'TaskGroups');
    const tasks = groups.flatMap((group) => listedFields(group, 'Tasks'));
    const services = [...groups, ...tasks].flatMap((one) => listedFields(one, 'Services'));
    const volumes = groups.flatMap((group) => listedFields(group, 'Volumes'));
    facts.usesVault ||= tasks.some((task) => Boolean(task['Vault']));
    facts.usesConsul ||= services.some((service) => nameAt(service, 'Provider') !== 'nomad');
    facts.usesHostVolumes ||= volumes.some((volume) => nameAt(volume, 'Type') !== 'csi');
    // A stopped job keeps its claims too.
    if (volumes.some((volume) => volume['Sticky'] === true)) list(facts.stickyJobs);

    if (job['Stop'] === true || nameAt(job, 'Status') === 'dead') return;
    if (job['ParameterizedJob'] && job['Dispatched'] !== true) return;
    if (job['Periodic']) list(facts.periodicJobs);
    else list(nameAt(job, 'Type').endsWith('batch') ? facts.batchJobs : facts.serviceJobs);
  }
}
