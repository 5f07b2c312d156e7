import * as z from 'zod';

/** Annotations that Podman adds by itself. */
const OWN_ANNOTATION =
  /^(io\.container\.manager|io\.podman\.|io\.kubernetes\.cri-o\.|org\.systemd\.property\.|org\.opencontainers\.image\.stopSignal)/;

const containerSchema = z.looseObject({
  State: z.looseObject({ Running: z.boolean(), Paused: z.boolean() }),
  Config: z.looseObject({ Hostname: z.string(), Env: z.array(z.string()).nullish() }),
  HostConfig: z.looseObject({
    Annotations: z.record(z.string(), z.string()).nullish(),
    Ulimits: z.array(z.looseObject({ Name: z.string() })).nullish(),
    Binds: z.array(z.string()).nullish(),
  }),
});

/**
 * Returns Podman's description of a container as Docker would give it: without what Podman fills in, reports in a
 * changing order, or refuses when a container is created.
 */
export function asDockerContainer(value: unknown): unknown {
  const container = containerSchema.safeParse(value).data;
  if (container === undefined) return value;
  const { State: state, Config: config, HostConfig: host } = container;
  const unlessDefault = (field: string, standard: string) => ({
    [field]: host[field] === standard ? '' : host[field],
  });
  const annotations = Object.entries(host.Annotations ?? {});
  return {
    ...container,
    State: { ...state, Running: state.Running || state.Paused },
    Config: {
      ...config,
      Env: (config.Env ?? []).filter((one) => one !== `HOSTNAME=${config.Hostname}`).sort(),
    },
    HostConfig: {
      ...host,
      ...unlessDefault('Runtime', 'oci'),
      ...unlessDefault('PidMode', 'private'),
      ...unlessDefault('UTSMode', 'private'),
      Annotations: Object.fromEntries(annotations.filter(([key]) => !OWN_ANNOTATION.test(key))),
      Binds: [...(host.Binds ?? [])].sort(),
      Ulimits: (host.Ulimits ?? [])
        .map((limit) => ({ ...limit, Name: limit.Name.replace(/^RLIMIT_/, '').toLowerCase() }))
        .sort((a, b) => a.Name.localeCompare(b.Name, 'en')),
      // Podman reports 0 if it is not set, and control groups v2 refuse any value.
      MemorySwappiness: Number(host['MemorySwappiness']) > 0 ? host['MemorySwappiness'] : null,
      // Podman reports one limit in both forms, and refuses both together.
      ...(Number(host['NanoCpus']) > 0 && { CpuPeriod: 0, CpuQuota: 0 }),
    },
  };
}
