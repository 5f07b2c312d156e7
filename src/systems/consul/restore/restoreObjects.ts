import { isUtf8 } from 'node:buffer';
import type { Readable } from 'node:stream';
import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { throwIfCancelled } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, info, warning } from '../../../core/model/planLines';
import { isActiveChange, REPLACE_BY_DEFAULT } from '../../../core/model/restoreChoices';
import type {
  ItemisedPlan,
  ItemisedRequest,
  ObjectVisitor,
  OpenedRestore,
  RunContext,
} from '../../../core/ports';
import { counted } from '../../../text/figures';
import { changeAt, impossibleChange, plannedChange } from '../../shared/objects/changes';
import { carryOut, type ObjectStep, stepByStep } from '../../shared/objects/steps';
import { differingSettings } from './setFields';
import { failureOf, outcomeOf } from '../../shared/objects/outcomes';
import { Selection, walkObjects } from '../../shared/objects/selection';
import { keyOfPath, KV_FOLDER } from '../contents/records';
import { consulWalker } from '../contents/walker';
import { consulErrors } from '../errors';
import type { ConsulClient } from '../api/client';
import { DENIED_CODE, NOT_UTF8_REASON, objectPlanLines } from './objectChecks';
import { IntentionRestore, type LiveObjectState, withoutLegacyFields } from './intentions';
import { type KeyValue, ObjectWriter } from './objectWriter';

/** Any record other than a key, as the JSON of Consul's API. */
interface RecordEntry {
  json: Record<string, unknown>;
}

/** An object from the backup. A key includes its name, because its path in the tree may be escaped. */
type BackupObject = KeyValue | RecordEntry;

/**
 * Plans the restore of individual objects: keys, configuration entries, intentions and ACL policies. Each is written only
 * if it is unchanged since the plan (check-and-set), so that concurrent writes are not lost.
 */
export class ObjectRestore implements OpenedRestore {
  readonly #intentions: IntentionRestore;
  readonly #writer: ObjectWriter;

  constructor(
    private readonly client: ConsulClient,
    private readonly request: ItemisedRequest,
  ) {
    this.#intentions = new IntentionRestore(client);
    this.#writer = new ObjectWriter(client);
  }

  async plan(context: RunContext): Promise<ItemisedPlan> {
    const { content, choices, open } = this.request;
    context.progress({ phase: 'Reading the selected objects from the backup' });
    const objects = await readSelected(await open('verified'), choices);
    const steps: ObjectStep[] = [];
    for (const [id, object] of objects) {
      throwIfCancelled(context.signal);
      steps.push(await this.#planStep(id, object, context.signal));
    }
    const changes = steps.map(({ change }) => change);
    const written = changes.filter(isActiveChange).flatMap(({ id }) => objects.get(id) ?? []);
    const lines = await objectPlanLines(this.client, written, [content], context.signal);
    this.#assertAllowed(lines);
    const policies = changes.filter(({ id, action }) => isPolicy(id) && action === 'create');
    return {
      changes,
      conflictPolicies: REPLACE_BY_DEFAULT,
      items: applicableLines(
        ...lines,
        info(
          'consul.rest',
          'Everything else in the cluster stays as it is',
          'Keys in a folder are kept, too, if they are not in the backup.',
        ),
        policies.length !== 0 &&
          warning(
            'consul.policyId',
            `${counted(policies.length, 'ACL policy', 'ACL policies')} will get a new ID`,
            'Assign the policy to its tokens and roles again.',
          ),
      ),
      apply: (_, applying) => carryOut([stepByStep(steps)], applying),
    };
  }

  /** @throws `consul.denied`, so that a dry run does not promise what the token may not do */
  #assertAllowed(lines: readonly PlanLine[]): void {
    const denied = lines.find(({ code }) => code === DENIED_CODE);
    if (denied === undefined) return;
    throw consulErrors.denied({
      message: `${this.client.target.where} would refuse the restore. ${denied.title}.`,
      ...defined({ next: denied.detail }),
    });
  }

  async #planStep(id: string, object: BackupObject, signal: AbortSignal): Promise<ObjectStep> {
    const { choices } = this.request;
    const refused = (reason: string) => ({ change: impossibleChange(id, reason, choices) });
    const { kind } = changeAt(id, choices);
    if (!('value' in object) && !['config', 'intention'].includes(kind) && !isPolicy(id))
      return refused(
        'Only keys, configuration entries, intentions and ACL policies can be restored individually.',
      );
    if ('value' in object && !isUtf8(keyOfPath(id))) return refused(NOT_UTF8_REASON);
    const compare = (inner: AbortSignal) =>
      'value' in object ? this.#compareKey(object, inner) : this.#compareRecord(id, object, inner);
    const live = await compare(signal);
    if (live.cannot !== undefined) return refused(live.cannot);
    const write = (inner: AbortSignal) =>
      this.#writeIfUnchanged(id, object, live, inner).then(
        (isWritten) => outcomeOf(id, isWritten),
        (error: unknown) => failureOf(id, error),
      );
    const size = 'value' in object && { bytes: object.value.length };
    return { change: { ...plannedChange(id, live, choices), ...size }, object: { write, compare } };
  }

  async #compareKey(
    { key, value: before, flags }: KeyValue,
    signal: AbortSignal,
  ): Promise<LiveObjectState> {
    const found = await this.#writer.readKey(key, signal);
    if (found === undefined) return { index: 0, same: false, differences: [] };
    const value = Buffer.from(found.Value ?? '', 'base64');
    const isSame = value.equals(before);
    const differences = [
      ...(isSame ? [] : [`value: ${value.length} bytes now, ${before.length} in the backup`]),
      ...(found.Flags === String(flags) ? [] : ['flags']),
    ];
    return { index: found.ModifyIndex, same: differences.length === 0, differences };
  }

  async #compareRecord(
    id: string,
    { json }: RecordEntry,
    signal: AbortSignal,
  ): Promise<LiveObjectState> {
    if (isIntention(id)) return this.#intentions.live(json, signal);
    const now = isPolicy(id)
      ? await this.#readPolicy(json['Name'], signal)
      : await this.#writer.readConfig(json, signal);
    const { entry, cut } = withoutLegacyFields(json);
    const details = cut === undefined ? {} : { reason: cut };
    if (now === undefined) return { index: 0, same: false, differences: [], ...details };
    const differences = differingSettings(entry, withoutLegacyFields(now).entry);
    return { index: now.ModifyIndex, same: differences.length === 0, differences, ...details };
  }

  /** @returns false if the object has changed since the plan */
  async #writeIfUnchanged(
    id: string,
    object: BackupObject,
    live: LiveObjectState,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { index } = live;
    if ('value' in object) return this.#writer.writeKey(object, index, signal);
    // Later Consul versions compute the hash themselves.
    const { Hash: _, ...json } = object.json;
    if (isIntention(id)) return this.#intentions.write(json, live, signal);
    if (!isPolicy(id)) return this.#writer.writeConfig(json, index, signal);
    return this.#writePolicy(json, index, signal);
  }

  /**
   * ACL policies have no check-and-set, so the index is checked just before the write. An existing policy keeps its ID.
   */
  async #writePolicy(
    json: Record<string, unknown>,
    index: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { ID: id, ModifyIndex = 0 } = (await this.#readPolicy(json['Name'], signal)) ?? {};
    if (ModifyIndex !== index) return false;
    const { ID: _, ...rest } = json;
    const body = Buffer.from(JSON.stringify(id === undefined ? rest : { ...rest, ID: id }));
    await this.#writer.put(
      id === undefined ? '/v1/acl/policy' : `/v1/acl/policy/${id}`,
      body,
      signal,
    );
    return true;
  }

  /** Uses the list, because reading a missing policy by name gives the same error as an unknown token. */
  async #readPolicy(name: unknown, signal: AbortSignal) {
    const question = { purpose: 'list the ACL policies', needs: 'acl = "read"', signal };
    const policies = await this.client.json('/v1/acl/policies', policiesSchema, question);
    const id = policies.find(({ Name }) => Name === name)?.ID;
    return id === undefined ? undefined : this.#writer.readRecord(`/v1/acl/policy/${id}`, signal);
  }
}

const policiesSchema = z.array(z.object({ ID: z.string(), Name: z.string() }));

function isIntention(id: string): boolean {
  return id.startsWith('intention/');
}

function isPolicy(id: string): boolean {
  return id.startsWith('acl/policy/');
}

/** Returns the selected objects by path, the keys first. */
async function readSelected(
  snapshot: Readable,
  choices: RestoreChoices,
): Promise<Map<string, BackupObject>> {
  const selection = new Selection(choices);
  const keys = new Map<string, BackupObject>();
  const records = new Map<string, BackupObject>();
  const createWalker = (visitor: ObjectVisitor) =>
    consulWalker(visitor, undefined, (path) => selection.has(path));
  await walkObjects(snapshot, createWalker, ({ path, kind, value, facts }) => {
    if (!selection.has(path)) return;
    // The keys of other Enterprise namespaces or partitions are in other folders, and are skipped.
    if (kind === 'key' && !path.startsWith(KV_FOLDER)) return;
    selection.addBytes(value.length);
    if (kind === 'key') {
      const key = keyOfPath(path).toString();
      keys.set(path, { key, value: Buffer.from(value), flags: facts?.['Flags'] ?? 0 });
    } else records.set(path, { json: JSON.parse(value.toString()) as Record<string, unknown> });
  });
  return new Map([...keys, ...records]);
}
