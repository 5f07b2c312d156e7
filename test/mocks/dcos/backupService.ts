import { randomInt, randomUUID } from 'node:crypto';
import type * as z from 'zod';
import type {
  BackupMetadata,
  ComponentStatus,
  DcosSettings,
  DcosWork,
  DcosWorkFault,
  MarathonGroup,
  RestoreMetadata,
} from './contract';
import { tryParseJson } from './iam';
import * as shapes from './apiSchemas';

/** Answered as `{"errors":[…]}`. */
export class ServiceRefusal extends Error {
  constructor(
    readonly status: 400 | 500,
    message: string,
  ) {
    super(message);
  }
}

/** A backup or restore that is running in the background. */
interface Work {
  kind: DcosWork;
  begun: number;
  looks: number;
  fault: DcosWorkFault | undefined;
  limits: { looks: number; milliseconds: number };
  /** Called once, with Marathon's status if the work failed. */
  end(failed: ComponentStatus | undefined): void;
}

interface StoredBackup {
  metadata: BackupMetadata;
  /** The index of the master that stores the backup. */
  master: number;
  /** Marathon's groups at the time of the backup. */
  groups: MarathonGroup;
  work: Work | undefined;
}

/** The backup service's dependencies. */
export interface ServiceDependencies {
  settings: DcosSettings;
  version: string;
  masters: number;
  groups(): MarathonGroup;
  setGroups(groups: MarathonGroup): void;
  /** Starts a simulated restart of Marathon. */
  restarts(): void;
}

/** The backup service of each master: create, restore, delete and list. */
export class BackupService {
  backupFault: DcosWorkFault | undefined;
  restoreFault: DcosWorkFault | undefined;
  /** Work of this kind does not finish while this is set. */
  held: DcosWork | undefined;
  readonly broken: string[] = [];
  readonly #stored: StoredBackup[] = [];
  #asked = 0;

  constructor(private readonly around: ServiceDependencies) {}

  /** Handles a request below `/system/v1/backup/v1`. Undefined means an empty response. */
  answer(method: string, url: URL, body: string): unknown {
    const { master } = this.around.settings;
    const masterIndex = master === 'alternating' ? this.#asked++ % this.around.masters : master;
    switch (`${method} ${url.pathname}`) {
      case 'GET /list': {
        const list = this.#list(url.searchParams.get('prefix') ?? '', masterIndex);
        return this.#wrapResponse(this.#validateResponse(shapes.backupList, list));
      }
      case 'POST /create':
        return this.#wrapResponse(
          this.#validateResponse(shapes.backupMetadata, this.#create(body, masterIndex)),
        );
      case 'POST /restore': {
        const backup = this.#validateResponse(
          shapes.backupMetadata,
          this.#restore(body, masterIndex),
        );
        const restore = [backup.restores ?? []].flat().at(-1);
        const isTested = this.around.settings.answers === 'tested' && restore?.id !== undefined;
        return this.#wrapResponse(isTested ? restore : backup);
      }
      case 'DELETE /delete':
        this.#delete(body, masterIndex);
        return undefined;
      default:
        throw new ServiceRefusal(400, `no such call: ${method} ${url.pathname}`);
    }
  }

  /** Wraps a response in `backup_info`, as in the vendor's test. An empty list has no such member. */
  #wrapResponse(value: unknown): unknown {
    if (this.around.settings.answers === 'described') return value;
    return Array.isArray(value) && value.length === 0 ? {} : { backup_info: value };
  }

  /** Only one backup or restore can run at a time. */
  #assertIdle(): void {
    const { answers } = this.around.settings;
    if (answers === 'tested' && this.#stored.some(({ work }) => work !== undefined)) {
      throw new ServiceRefusal(500, 'currently busy: lock is already held');
    }
  }

  get backups(): BackupMetadata[] {
    return this.#stored.map(({ metadata }) => structuredClone(metadata));
  }

  keep(label: string, more: Partial<BackupMetadata>, master: number): string {
    const stored = this.#addBackup(label, master);
    Object.assign(stored.metadata, more);
    return stored.metadata.id;
  }

  clear(): void {
    this.#stored.length = 0;
  }

  #list(prefix: string, masterIndex: number): BackupMetadata[] {
    const found = this.#stored.filter(
      ({ metadata, master }) => master === masterIndex && metadata.id.startsWith(prefix),
    );
    for (const stored of found) this.#poll(stored);
    return found.map(({ metadata }) => structuredClone(metadata));
  }

  /** Counts a poll, and finishes the work if it has had enough polls and time. */
  #poll(stored: StoredBackup): void {
    const { work } = stored;
    if (work === undefined || work.fault?.kind === 'stuck' || work.kind === this.held) return;
    const { begun, limits, fault } = work;
    const over = work.looks >= limits.looks && Date.now() - begun >= limits.milliseconds;
    work.looks++;
    if (!over) return;
    stored.work = undefined;
    work.end(fault === undefined ? undefined : { status: 'STATUS_ERROR', error: fault.reason });
  }

  #create(body: string, masterIndex: number): BackupMetadata {
    const { label } = parseBody(shapes.createRequest, body);
    this.#assertIdle();
    const stored = this.#addBackup(label, masterIndex);
    const { metadata } = stored;
    metadata.status = 'STATUS_BACKING_UP';
    metadata.component_status = { marathon: { status: 'STATUS_BACKING_UP' } };
    stored.work = this.#begin('backup', this.backupFault, (failed) => {
      metadata.status = failed === undefined ? 'STATUS_READY' : 'STATUS_ERROR';
      metadata.component_status = { marathon: failed ?? { status: 'STATUS_READY' } };
    });
    this.around.restarts();
    return structuredClone(metadata);
  }

  #restore(body: string, masterIndex: number): BackupMetadata {
    const stored = this.#find(parseBody(shapes.idRequest, body).id, masterIndex);
    const { metadata, groups } = stored;
    this.#assertIdle();
    if (metadata.status !== 'STATUS_READY') {
      throw new ServiceRefusal(400, `backup ${metadata.id} is not ready: ${metadata.status}`);
    }
    const { restores: form, ownStatus } = this.around.settings;
    const own = (status: string) => {
      if (ownStatus === 'tells') metadata.status = status;
    };
    const restore: RestoreMetadata = {
      component_status: { marathon: { status: 'STATUS_RESTORING' } },
    };
    if (form === 'object') metadata.restores = restore;
    if (form === 'array') {
      restore.id = `${metadata.id.slice(0, -37)}-${randomUUID()}`;
      restore.timestamp = now();
      restore.status = 'STATUS_RESTORING';
      metadata.restores = [...[metadata.restores ?? []].flat(), restore];
    }
    own('STATUS_RESTORING');
    stored.work = this.#begin('restore', this.restoreFault, (failed) => {
      restore.component_status = { marathon: failed ?? { status: 'STATUS_READY' } };
      const status = failed === undefined ? 'STATUS_READY' : 'STATUS_ERROR';
      if (form === 'array') restore.status = status;
      // Without `restores`, only the backup's own status can show the reason.
      if (ownStatus === 'tells') metadata.component_status = { ...restore.component_status };
      own(status);
      if (failed === undefined) this.around.setGroups(structuredClone(groups));
    });
    if (ownStatus === 'tells') metadata.component_status = { ...restore.component_status };
    this.around.restarts();
    return structuredClone(metadata);
  }

  #delete(body: string, masterIndex: number): void {
    const stored = this.#find(parseBody(shapes.idRequest, body).id, masterIndex);
    this.#stored.splice(this.#stored.indexOf(stored), 1);
  }

  #begin(kind: DcosWork, fault: DcosWorkFault | undefined, end: Work['end']): Work {
    const limits = { ...this.around.settings[kind] };
    return { kind, begun: Date.now(), looks: 0, fault, limits, end };
  }

  #addBackup(label: string, master: number): StoredBackup {
    const stored: StoredBackup = {
      metadata: {
        id: `${label}-${randomUUID()}`,
        dcos_version: this.around.version.split('.').slice(0, 2).join('.'),
        timestamp: now(),
        status: 'STATUS_READY',
        component_status: { marathon: { status: 'STATUS_READY' } },
      },
      master,
      groups: structuredClone(this.around.groups()),
      work: undefined,
    };
    this.#stored.push(stored);
    return stored;
  }

  #find(id: string, masterIndex: number): StoredBackup {
    const found = this.#stored.find(
      ({ metadata, master }) => master === masterIndex && metadata.id === id,
    );
    if (found === undefined) throw new ServiceRefusal(400, `backup ${id} does not exist`);
    return found;
  }

  #validateResponse<T>(shape: z.ZodType, value: T): T {
    const checked = shape.safeParse(value);
    if (!checked.success) this.broken.push(JSON.stringify(value));
    return value;
  }
}

function parseBody<T extends z.ZodType>(shape: T, body: string): z.infer<T> {
  const checked = shape.safeParse(tryParseJson(body));
  if (checked.success) return checked.data;
  const [issue] = checked.error.issues;
  const where = issue?.path.join('.') ?? '';
  throw new ServiceRefusal(
    400,
    `${where === '' ? 'the body' : `${where} in body`}: ${issue?.message ?? 'invalid'}`,
  );
}

function now(): string {
  return shapes.nanosecondTimestamp(new Date(), randomInt(1, 999_999));
}
