/**
 * What each release has stored: a configuration, a backup folder, and in most an activity log and copies. The archives
 * are in test/support/stored/releases. Never make one again with a later release. Their addresses lead nowhere.
 */

/** Raise it with each release that has a new format version. */
export const NEWEST_RELEASED_VERSION = 14;

export const SAMPLE_SECRETS = {
  COMPAT_PASS: 'a passphrase of 2026',
  PREVIOUS_PASSPHRASE: 'a first passphrase',
  VAULT_TOKEN: 'unused',
};

export interface SampleCluster {
  backups: number;
  /** The version in their manifests. */
  version: number;
  /** How many objects each backup has. Vault's are sealed. */
  objects: number | 'sealed';
  /** Values in the newest backup, by path. */
  values?: Record<string, RegExp>;
  /** The oldest backup is encrypted with the previous passphrase. */
  changedPassphrase?: true;
  /** Its database server has only a dump. Release 0.5.0 has not stored that as a lack. */
  hasOnlyDump?: true;
  /** Its platform stores backups too. It can't be reached, so `list` ends with 4. */
  hasPlatform?: true;
}

export interface Sample {
  name: string;
  clusters: Record<string, SampleCluster>;
  activities: number;
}

const consul = (backups: number): SampleCluster => ({
  backups,
  version: 1,
  objects: 43,
  values: { 'kv/app/key9': /^value 9$/ },
});
const encryptedConsul: SampleCluster = { ...consul(2), changedPassphrase: true };
const firstConsul = (backups: number): SampleCluster => ({
  backups,
  version: 1,
  objects: 45,
  values: { 'kv/notes/Übersicht ☂': /^a key with other letters than ASCII$/ },
});
const swarm = (backups: number, version: number): SampleCluster => ({
  backups,
  version,
  objects: 11,
  values: { 'volume/node1/data/file': /^hello\n$/, 'dump/shop_web/dump': /^a dump\n$/ },
});
const compose = (backups: number, version: number, table: RegExp): SampleCluster => ({
  backups,
  version,
  objects: 7,
  values: { 'volume/node1/wiki_data/table': table, 'dump/wiki-web-1/dump': /^a dump\n$/ },
});
const postgres = (version: number): SampleCluster => ({
  backups: 1,
  version,
  objects: 9,
  values: { 'dump/shop-db-1/postgres': /^COPY public\.orders .*\n(?:\d.*\n){300}\\\.$/m },
});
/** Its volume also had `app.log`. */
const withoutLogs = (version: number): SampleCluster => ({
  backups: 1,
  version,
  objects: 2,
  values: { 'volume/node1/data/rows': /^saved\n$/ },
});
const withSecret = (version: number): SampleCluster => ({
  backups: 1,
  version,
  objects: 6,
  values: { 'volume/node1/data/file': /^hello\n$/, 'secret/key': /"Value": "a value"/ },
});
const otherTypes: Record<string, SampleCluster> = {
  apps: {
    backups: 1,
    version: 1,
    objects: 5,
    values: { 'namespace/shop/serviceaccounts/default': /^kind: ServiceAccount$/m },
  },
  keys: { backups: 1, version: 1, objects: 1 },
  jobs: {
    backups: 1,
    version: 1,
    objects: 5,
    values: { 'namespace/default': /"Name": "default"/ },
  },
  secrets: { backups: 1, version: 1, objects: 'sealed' },
};

export const SAMPLES: readonly Sample[] = [
  {
    name: '0.1.0',
    activities: 6,
    clusters: {
      prod: firstConsul(3),
      'prod-sealed': firstConsul(1),
      mke: { backups: 1, version: 1, objects: 37 },
    },
  },
  {
    name: '0.2.0',
    activities: 19,
    clusters: {
      prod: consul(4),
      'prod-sealed': encryptedConsul,
      shop: {
        backups: 2,
        version: 1,
        objects: 9,
        values: { 'volume/node1/data/file': /^hello\n$/ },
      },
    },
  },
  {
    name: '0.3.0',
    activities: 29,
    clusters: {
      prod: consul(6),
      'prod-sealed': encryptedConsul,
      shop: swarm(2, 1),
      'shop-sealed': swarm(1, 1),
    },
  },
  {
    name: '0.4.0',
    activities: 60,
    clusters: {
      ...otherTypes,
      prod: consul(6),
      'prod-sealed': encryptedConsul,
      shop: swarm(2, 2),
      'shop-sealed': swarm(1, 2),
      home: compose(1, 2, /^first row\n$/),
      large: compose(2, 3, /^first row\nsecond row\n$/),
    },
  },
  {
    name: '0.5.0',
    activities: 66,
    clusters: {
      ...otherTypes,
      prod: consul(6),
      'prod-sealed': encryptedConsul,
      shop: swarm(2, 2),
      home: compose(1, 2, /^first row\n$/),
      orders: { ...postgres(5), hasOnlyDump: true },
      'orders-large': { ...postgres(6), hasOnlyDump: true },
    },
  },
  {
    name: '0.5.0-formats-4-and-7',
    activities: 0,
    clusters: {
      built: {
        backups: 1,
        version: 4,
        objects: 3,
        values: { 'volume/node1/data/table': /^rows\n$/ },
      },
      claims: {
        backups: 1,
        version: 7,
        objects: 5,
        values: { 'volume/shop/files/table': /^rows\n$/ },
      },
    },
  },
  {
    name: '0.6.0',
    activities: 0,
    clusters: {
      queue: {
        backups: 1,
        version: 8,
        objects: 6,
        values: { 'dump/jobs-db-1/redis': /greeting.hello/ },
      },
      orders: { ...postgres(9), objects: 981 },
      site: {
        backups: 1,
        hasOnlyDump: true,
        hasPlatform: true,
        version: 1,
        objects: 3,
        values: { 'mount/app/files/file': /^hello\n$/ },
      },
    },
  },
  {
    name: '0.7.0',
    activities: 3,
    clusters: {
      shop: {
        backups: 1,
        version: 10,
        objects: 3,
        values: { 'saved/1-1': /^COPY .*\n(?:\d+\n){200}\\\.$/m },
      },
    },
  },
  {
    name: '1.0.0',
    activities: 2,
    clusters: {
      shop: {
        backups: 1,
        version: 11,
        objects: 2,
        values: { 'volume/node1/data/rows': /^newer\n$/ },
      },
    },
  },
  {
    name: '2.0.0-formats-12-and-13',
    activities: 0,
    clusters: { shop: withoutLogs(12), large: withoutLogs(13) },
  },
  {
    name: '2.0.0-format-14',
    activities: 0,
    clusters: {
      prod: {
        backups: 1,
        version: 14,
        objects: 2,
        values: { 'kv/app/a': /^newer$/, 'config/service-defaults/web': /"grpc"/ },
      },
    },
  },
  {
    name: '2.0.0',
    activities: 12,
    clusters: {
      prod: { backups: 1, version: 1, objects: 13, values: { 'kv/app/key9': /^value 9$/ } },
      shop: withSecret(12),
      large: withSecret(3),
      mke: { backups: 1, version: 1, objects: 23 },
      dcos: {
        backups: 1,
        version: 1,
        objects: 2,
        hasPlatform: true,
        values: { 'marathonApp//shop': /\.\/serve/ },
      },
      site: {
        backups: 1,
        version: 1,
        objects: 4,
        hasPlatform: true,
        hasOnlyDump: true,
        values: {
          'mount/app/private/file': /^hello\n$/,
          'dump/postgresql/main': /^COPY public\.orders .*\n(?:\d+\n){300}\\\.$/m,
        },
      },
    },
  },
];
