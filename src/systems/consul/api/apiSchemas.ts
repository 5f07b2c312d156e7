import * as z from 'zod';

/** Go writes an empty list as null. */
const list = <T extends z.ZodType>(item: T) =>
  z
    .array(item)
    .nullable()
    .transform((items) => items ?? []);

/** `GET /v1/agent/self`: describes the agent that receives the request, which may be a client. */
export const agentSelfSchema = z.object({
  Config: z.object({
    Datacenter: z.string(),
    NodeName: z.string().optional(),
    Server: z.boolean().optional(),
    Version: z.string(),
    PrimaryDatacenter: z.string().optional(),
  }),
  /** Earlier versions name the primary datacenter only here. */
  DebugConfig: z.object({ PrimaryDatacenter: z.string().optional() }).nullish(),
});

/** `GET /v1/acl/replication`. Both are empty in the primary datacenter. */
export const replicationSchema = z.object({
  SourceDatacenter: z.string(),
  ReplicationType: z.string().optional(),
});

/** `GET /v1/status/leader`: `ip:port`, or empty. */
export const leaderSchema = z.string();

/** `GET /v1/status/peers`: `ip:port` of the Raft peers. Null before there are any. */
export const peersSchema = list(z.string());

/** `GET /v1/catalog/datacenters`. */
export const datacentersSchema = z.array(z.string());

/** `GET /v1/operator/autopilot/health`: status 429 with the same body when not healthy. */
export const autopilotHealthSchema = z.object({
  Healthy: z.boolean(),
  FailureTolerance: z.number().optional(),
  Servers: list(
    z.object({
      ID: z.string(),
      Name: z.string(),
      Address: z.string().default(''),
      SerfStatus: z.string().default(''),
      Version: z.string().default(''),
      Leader: z.boolean(),
      LastIndex: z.number().optional(),
      Healthy: z.boolean(),
      Voter: z.boolean(),
    }),
  ),
});

export type AutopilotHealth = z.infer<typeof autopilotHealthSchema>;

/** `GET /v1/operator/raft/configuration`. */
export const raftConfigurationSchema = z.object({
  Servers: list(
    z.object({
      ID: z.string(),
      Node: z.string(),
      Address: z.string(),
      Leader: z.boolean(),
      Voter: z.boolean(),
    }),
  ),
});

/** `GET /v1/connect/ca/roots`. */
export const caRootsSchema = z.object({
  ActiveRootID: z.string(),
  /** The CA's cluster id with `.consul` after it. */
  TrustDomain: z.string(),
  Roots: z.array(z.object({ ID: z.string(), NotAfter: z.string().optional() })).nullish(),
});

/** `GET /v1/acl/tokens`. The secrets in the response are dropped. */
export const tokensSchema = list(z.object({ AccessorID: z.string() }));

/** `GET /v1/acl/auth-methods`. */
export const authMethodsSchema = list(z.object({ Name: z.string() }));

/** `GET /v1/acl/auth-method/NAME`. Its `Config` can have credentials. */
export const authMethodSchema = z.looseObject({
  Name: z.string(),
  Type: z.string(),
  MaxTokenTTL: z.string().optional(),
  CreateIndex: z.number(),
});

export type LoginMethod = z.infer<typeof authMethodSchema>;

/** `GET /v1/acl/token/self`. The secret in the response is dropped. */
export const tokenSelfSchema = z.object({
  AccessorID: z.string(),
  Namespace: z.string().optional(),
  Partition: z.string().optional(),
  Policies: z
    .array(z.object({ ID: z.string() }))
    .nullish()
    .transform((policies) => policies ?? []),
});

/** `GET /v1/catalog/nodes`. Nodes that were registered by hand may have no id. */
export const nodesSchema = z.array(z.object({ ID: z.string().default(''), Node: z.string() }));

/** `GET /v1/kv/?recurse`: values in base64. */
export const keyValuesSchema = z.array(z.object({ Key: z.string(), Value: z.string().nullish() }));

/** `GET /v1/session/list`. */
export const sessionsSchema = list(z.object({ ID: z.string(), Node: z.string().default('') }));

/** `GET /v1/catalog/services`: tags by service name. */
export const servicesSchema = z.record(z.string(), z.unknown());
