import type { Activities } from './activities';
import { backupId, makeBackup, makeEnvironment, platformTimestamp } from './factories';
import type { Activity, Backup, Environment, ProjectState } from './model';
import { Refusal } from './refusal';
import { evict } from './retention';

export interface RestoreInput {
  environment_name?: string | null;
  branch_from?: string | null;
  restore_code?: boolean;
  restore_resources?: boolean;
  resources?: { init?: string | null } | null;
}

export interface MailPatch {
  enable_smtp?: boolean;
}

export interface BranchInput {
  name: string;
  title: string;
  clone_parent?: boolean;
  type?: 'development' | 'staging';
}

/**
 * The platform's operations on environments and backups. Each starts an activity, and changes the state when that ends.
 */
export class Platform {
  constructor(
    readonly projects: ProjectState[],
    private readonly activities: Activities,
    private readonly who: string,
    private readonly manualLimit: number,
  ) {}

  project(id: string): ProjectState {
    return orNotFound(this.projects.find(({ project }) => project.id === id));
  }

  environment(state: ProjectState, id: string): Environment {
    return orNotFound(state.environments.find((environment) => environment.id === id));
  }

  backup(state: ProjectState, environment: string, id: string): Backup {
    const backup = orNotFound(state.backups.find((one) => one.id === id));
    return orNotFound(backup.environment === environment ? backup : undefined);
  }

  /** Returns the operations that are currently allowed, as listed in the environment's links. */
  operations(state: ProjectState, environment: Environment): string[] {
    const { status } = environment;
    if (status === 'deleting') return [];
    const isBusy = this.isDirty(state, environment);
    return [
      'edit',
      ...(status === 'active' && !isBusy ? ['backup', 'deactivate', 'redeploy'] : []),
      // A source integration manages the branches by default (`prune_branches`).
      ...(status === 'active' && !isBusy && !environment.has_remote ? ['branch'] : []),
      ...(status === 'inactive' && !isBusy ? ['activate'] : []),
      ...(status === 'paused' && !isBusy ? ['resume'] : []),
    ];
  }

  isDirty(state: ProjectState, { id, is_dirty }: Environment): boolean {
    return is_dirty || this.activities.isBusy(state, id);
  }

  #assertAllowed(state: ProjectState, environment: Environment, operation: string): void {
    if (this.operations(state, environment).includes(operation)) return;
    throw new Refusal(
      400,
      this.isDirty(state, environment)
        ? `${environment.id} is busy with another activity`
        : `${operation} is not possible while ${environment.id} is ${environment.status}`,
    );
  }

  createBackup(state: ProjectState, environment: Environment, safe: boolean): Activity {
    this.#assertAllowed(state, environment, 'backup');
    const id = backupId();
    return this.activities.begin({
      state,
      type: 'environment.backup',
      environments: [environment.id],
      text: `${this.who} created a backup of ${environment.title}`,
      payload: { backup_name: id, environment: environment.id },
      log: [
        `Creating a ${safe ? 'consistent' : 'live'} backup of ${environment.id}`,
        ...(safe ? ['Requests are held', 'Requests go on'] : []),
        'Storing the backup',
      ],
      done: () => {
        const size = 256 + (state.backups.length % 7) * 40;
        state.backups.push(
          makeBackup({
            id,
            environment: environment.id,
            safe,
            commit_id: environment.head_commit ?? '',
            size_of_volumes: size * 4,
            size_used: size,
          }),
        );
        environment.last_backup_at = platformTimestamp();
        evict(state, environment, this.manualLimit);
      },
    });
  }

  deleteBackup(state: ProjectState, backup: Backup): Activity {
    if (backup.status === 'DELETING') throw new Refusal(400, 'the backup is being deleted');
    backup.status = 'DELETING';
    return this.activities.begin({
      state,
      type: 'environment.backup.delete',
      environments: [backup.environment],
      text: `${this.who} deleted backup ${backup.id}`,
      payload: { backup_name: backup.id },
      log: [`Deleting backup ${backup.id}`],
      deploys: false,
      done: () => void state.backups.splice(state.backups.indexOf(backup), 1),
      failed: () => void (backup.status = 'CREATED'),
    });
  }

  restore(state: ProjectState, backup: Backup, input: RestoreInput): Activity {
    if (!backup.restorable || backup.status !== 'CREATED') {
      throw new Refusal(400, `backup ${backup.id} cannot be restored`);
    }
    const target = this.#target(state, backup, input);
    return this.activities.begin({
      state,
      type: 'environment.restore',
      environments: [target.id],
      text: `${this.who} restored ${target.title} from backup ${backup.id}`,
      payload: { backup_name: backup.id, environment: target.id },
      parameters: { backup: backup.id, ...input },
      log: [
        `Restoring backup ${backup.id} to ${target.id}`,
        ...(input.restore_code === false ? ['The code stays'] : ['Using the code of the backup']),
        'Restoring data',
        'Deploying',
      ],
      done: () => {
        // Git stays as it is: `head_commit` does not change.
        target.status = 'active';
        target.has_deployment = true;
        target.last_active_at = platformTimestamp();
      },
    });
  }

  #target(state: ProjectState, backup: Backup, input: RestoreInput): Environment {
    const id = input.environment_name ?? backup.environment;
    const parent = input.branch_from ?? undefined;
    const target = state.environments.find((environment) => environment.id === id);
    if (target !== undefined) {
      if (parent !== undefined) throw new Refusal(400, `${id} is there: it is not branched`);
      // A restore has the same conditions as a backup: the environment is active and not busy.
      this.#assertAllowed(state, target, 'backup');
      return target;
    }
    const from = state.environments.find((one) => one.id === (parent ?? backup.environment));
    if (from === undefined) throw new Refusal(400, `there is no environment ${parent ?? ''}`);
    const made = makeEnvironment({
      id,
      project: state.project.id,
      parent: from.id,
      status: 'inactive',
      head_commit: from.head_commit,
    });
    state.environments.push(made);
    return made;
  }

  branch(state: ProjectState, parent: Environment, input: BranchInput): Activity {
    this.#assertAllowed(state, parent, 'branch');
    const { name: id, title, clone_parent = true, type = 'development' } = input;
    if (state.environments.some((one) => one.id === id)) {
      throw new Refusal(409, `The environment ${id} already exists.`);
    }
    const branch = makeEnvironment({
      id,
      title,
      type,
      project: parent.project,
      parent: parent.id,
      status: 'inactive',
      head_commit: parent.head_commit,
      clone_parent_on_create: clone_parent,
    });
    state.environments.push(branch);
    const deployment = state.deployments.get(parent.id);
    if (deployment !== undefined) state.deployments.set(id, structuredClone(deployment));
    return this.activities.begin({
      state,
      type: 'environment.branch',
      environments: [id],
      text: `${this.who} branched ${title} from ${parent.title}`,
      log: [`Branching ${id}`, 'Deploying'],
      done: () => Object.assign(branch, { status: 'active', has_deployment: true }),
    });
  }

  redeploy(state: ProjectState, environment: Environment): Activity {
    this.#assertAllowed(state, environment, 'redeploy');
    return this.announce(state, 'environment.redeploy', [environment.id]);
  }

  /** "Changing the setting rebuilds the environment" (platformsh-docs, development/email.md). */
  setMail(state: ProjectState, environment: Environment, { enable_smtp }: MailPatch): Activity {
    if (enable_smtp === undefined) throw new Refusal(400, 'The mock changes only enable_smtp.');
    environment.enable_smtp = enable_smtp;
    return this.announce(state, 'environment.update.smtp', [environment.id]);
  }

  /** Starts the activity for a change that is already stored. It deploys the given environments again. */
  announce(state: ProjectState, type: string, environments: string[]): Activity {
    const text = `${this.who} started ${type}`;
    return this.activities.begin({
      state,
      type,
      environments,
      text,
      log: [],
      done: () => undefined,
    });
  }

  activate(state: ProjectState, environment: Environment): Activity {
    this.#assertAllowed(state, environment, 'activate');
    return this.activities.begin({
      state,
      type: 'environment.activate',
      environments: [environment.id],
      text: `${this.who} activated ${environment.title}`,
      log: [`Activating ${environment.id}`, 'Building', 'Deploying'],
      done: () => {
        environment.status = 'active';
        environment.has_deployment = true;
        environment.last_active_at = platformTimestamp();
      },
    });
  }

  deactivate(state: ProjectState, environment: Environment): Activity {
    this.#assertAllowed(state, environment, 'deactivate');
    return this.activities.begin({
      state,
      type: 'environment.deactivate',
      environments: [environment.id],
      text: `${this.who} deactivated ${environment.title}`,
      log: [`Deactivating ${environment.id}`],
      done: () => (environment.status = 'inactive'),
    });
  }

  remove(state: ProjectState, environment: Environment): Activity {
    if (environment.status !== 'inactive')
      throw new Refusal(400, 'Active environments cannot be deleted');
    return this.activities.begin({
      state,
      type: 'environment.delete',
      environments: [environment.id],
      text: `${this.who} deleted ${environment.title}`,
      log: [`Deleting ${environment.id}`],
      done: () => {
        state.environments.splice(state.environments.indexOf(environment), 1);
        state.deployments.delete(environment.id);
        state.variables = state.variables.filter(({ owner }) => owner !== environment.id);
      },
    });
  }

  resume(state: ProjectState, environment: Environment): Activity {
    this.#assertAllowed(state, environment, 'resume');
    return this.activities.begin({
      state,
      type: 'environment.resume',
      environments: [environment.id],
      text: `${this.who} resumed ${environment.title}`,
      log: [`Resuming ${environment.id}`],
      done: () => (environment.status = 'active'),
    });
  }

  /** Applies a change of the project's settings through an activity. */
  changeSettings(state: ProjectState, change: () => void): Activity {
    return this.activities.begin({
      state,
      type: 'project.modify.settings',
      environments: [],
      text: `${this.who} changed the settings of ${state.project.title}`,
      log: ['Changing the settings'],
      deploys: false,
      done: change,
    });
  }

  isCancellable({ state, type }: Activity): boolean {
    return type !== 'environment.backup.delete' && ['pending', 'in_progress'].includes(state);
  }

  cancel(activity: Activity): void {
    if (!this.isCancellable(activity)) throw new Refusal(400, 'it cannot be cancelled');
    this.activities.cancel(activity);
  }
}

export function orNotFound<T>(value: T | undefined): T {
  if (value === undefined) throw new Refusal(404, 'Resource not found.');
  return value;
}
