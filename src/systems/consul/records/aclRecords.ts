import { hasCode, messageOf } from '../../../core/errors';
import { listText } from '../../../text/figures';
import { listsPrimaryTokens } from '../federation';
import { LINK_FIELDS, linksOf, relink } from './aclLinks';
import { ACL_READ, type AclKind, aclPathOf, isLocalToken, listAcl } from './aclLists';
import type {
  Assessment,
  Json,
  LiveRecord,
  RecordApi,
  RecordStore,
  RecordWrite,
} from './recordApi';
import { differingSettings } from '../contents/setFields';

const SET_BY_CONSUL = new Set(['ID', 'Hash', 'CreateTime', 'CreateIndex', 'ModifyIndex', 'Type']);
/** What Consul lets nobody change in a token (hashicorp/consul agent/consul/acl_endpoint.go, tokenSetInternal). */
const FIXED_FIELDS = new Set(['SecretID', 'Local', 'AuthMethod', 'ExpirationTime']);
/** Consul creates no token that expires sooner. */
const MIN_TOKEN_LIFE_MS = 60_000;
/** The secret of a token, for a reader without acl = "write". */
const HIDDEN = '<hidden>';

/** Policies, roles or tokens. They have no check-and-set, so the index is checked just before a write. */
export class AclRecords implements RecordStore {
  #byPath: Promise<Map<string, LiveRecord>> | undefined;

  constructor(
    private readonly api: RecordApi,
    private readonly kind: AclKind,
  ) {}

  /** Uses the list, because Consul may answer for a missing record as for an unknown token. */
  async read(path: string): Promise<LiveRecord | undefined> {
    this.#byPath ??= listAcl(this.api, this.kind).then(
      (all) => new Map(all.map((record) => [aclPathOf(this.kind, record), record])),
    );
    const listed = (await this.#byPath).get(path);
    // The lists lack the rules of policies and the secrets of tokens.
    return listed && this.kind !== 'role' ? this.#readAgain(listed) : listed;
  }

  async assess(
    { json: saved, found }: RecordWrite & { json: Json },
    restored: ReadonlyMap<string, Json>,
  ): Promise<Assessment> {
    const { json, byName, lost } = await relink(this.api, saved, restored);
    const differences = found ? differencesOf(json, found) : [];
    if (found && differences.length === 0) return { json, differences, lostLinks: lost };
    const isToken = this.kind === 'token';
    const remarks = [
      isToken && !found && 'Its secret works again, for everyone who has it.',
      byName.length > 0 && `It is linked by name to ${listText(byName)}.`,
    ];
    return {
      json,
      differences,
      reason: remarks.filter(Boolean).join(' ') || undefined,
      obstacle: isToken ? this.#tokenObstacle(json, found, differences) : undefined,
      lostLinks: lost,
    };
  }

  async write({ json, found }: RecordWrite): Promise<boolean> {
    const request = { needs: 'acl = "write"', isLocal: isLocalToken(json ?? found) };
    const body = json && writableFields(json);
    if (found === undefined) {
      return this.api.send('PUT', `/v1/acl/${this.kind}`, body, request).catch((error: unknown) => {
        if (/already exists|AccessorID is already in use/.test(messageOf(error))) return false;
        throw error;
      });
    }
    if ((await this.#readAgain(found))?.ModifyIndex !== found.ModifyIndex) return false;
    // An existing policy or role keeps its ID, and so its links.
    const update = body && { ...body, ID: found.ID };
    return this.api.send(update ? 'PUT' : 'DELETE', this.#urlOf(found), update, request);
  }

  async #readAgain(record: LiveRecord): Promise<LiveRecord | undefined> {
    const request = { purpose: 'show it', needs: ACL_READ, isLocal: isLocalToken(record) };
    try {
      return await this.api.get(this.#urlOf(record), request);
    } catch (error) {
      if (!hasCode(error, 'consul.tokenUnknown')) throw error;
      // Before 1.15, a deleted record gives this error too. Only an unknown token can't list.
      await this.api.list('/v1/acl/roles', request);
      return undefined;
    }
  }

  #urlOf({ ID, AccessorID }: LiveRecord): string {
    return `/v1/acl/${this.kind}/${encodeURIComponent(String(ID ?? AccessorID))}`;
  }

  #tokenObstacle(token: Json, found: Json | undefined, differences: string[]): string | undefined {
    const { AccessorID, AuthMethod, Policies, Rules, Type } = token;
    // Consul also gives a type to the management token of its configuration, which has a policy.
    if (!AccessorID || Rules || (Type && !Policies))
      return 'It is a token from before Consul 1.4. Only a whole restore brings it back.';
    if (found !== undefined) {
      const fixed = differences.filter((field) => FIXED_FIELDS.has(field));
      return fixed.length === 0
        ? undefined
        : `Another token has its accessor, and Consul can't change ${listText(fixed)}. Delete that token first.`;
    }
    if (AuthMethod) return 'Consul makes such a token only at a login. Log in again.';
    if ((expiryOf(token) ?? Infinity) < Date.now() + MIN_TOKEN_LIFE_MS)
      return 'It has expired, or expires within a minute. Create a new token.';
    return isLocalToken(token) && listsPrimaryTokens(this.api.role)
      ? 'It is a local token, and this datacenter stores no tokens. Enable token replication first.'
      : undefined;
  }
}

function writableFields(record: Json): Json {
  return Object.fromEntries(Object.entries(record).filter(([name]) => !SET_BY_CONSUL.has(name)));
}

/** Go's zero time means "never". */
function expiryOf({ ExpirationTime }: Json): number | undefined {
  const time = Date.parse(String(ExpirationTime));
  return time > 0 ? time : undefined;
}

function differencesOf(saved: Json, live: Json): string[] {
  const comparable = (record: Json): Json => {
    const links = Object.keys(LINK_FIELDS).map((field): [string, string[]] => {
      const names = linksOf(record, field).map(({ Name }) => Name);
      return [field, [...new Set(names)].sort()];
    });
    return {
      ...writableFields(record),
      ...Object.fromEntries(links),
      ExpirationTime: expiryOf(record),
      ...(live['SecretID'] === HIDDEN && { SecretID: undefined }),
    };
  };
  return differingSettings(comparable(saved), comparable(live));
}
