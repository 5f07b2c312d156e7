import { parseCopyAddress, locationText } from '../../core/copies/copyAddress';
import { dismiss } from '../ui/dismissal';
import { BACK, type Step, type Ui } from '../ui/ui';
import type { AccessKeys } from '../../core/copies/bucketKeys';

const KINDS = [
  { id: 'folder', icon: 'folder', label: 'Folder', detail: 'On another disk, or a mounted share' },
  {
    id: 's3',
    icon: 'cloud',
    label: 'S3 Bucket',
    detail: 'Amazon S3, MinIO, Backblaze B2 and others',
  },
  {
    id: 'rclone',
    icon: 'remote',
    label: 'rclone Remote',
    detail: 'SFTP, WebDAV, Azure and others',
  },
] as const;

const BUCKET_OPTIONS = ['endpoint', 'region', 'profile'] as const;
const FIELDS = {
  folder: ['folder'],
  // The last step asks for a profile instead, if there is no key.
  s3: ['bucket', 'endpoint', 'region', 'keyId', 'secretKey'],
  rclone: ['remote', 'path'],
} as const;

type Kind = keyof typeof FIELDS;
type Field = (typeof FIELDS)[Kind][number] | 'profile';
type Answers = Partial<Record<Field, string>>;

export const KEY_INPUTS = {
  keyId: { prompt: 'Enter the access key ID.' },
  secretKey: {
    prompt: 'Enter the secret access key.',
    password: true,
  },
};

const INPUTS = {
  keyId: {
    prompt: 'Enter the access key ID, or nothing to use an AWS profile or the default credentials.',
  },
  secretKey: KEY_INPUTS.secretKey,
  folder: { prompt: 'Enter the path of the folder.', placeHolder: '/mnt/nas/backups' },
  bucket: {
    prompt: 'Enter the bucket, and optionally a folder in it.',
    placeHolder: 'backups/clusters',
  },
  endpoint: {
    prompt: 'Enter the address of the service, or nothing for Amazon S3.',
    placeHolder: 'https://minio.example:9000',
  },
  region: { prompt: 'Enter the region, or nothing for the default.', placeHolder: 'eu-central-1' },
  profile: {
    prompt: 'Enter the AWS profile that has the keys, or nothing for the default credentials.',
    placeHolder: 'The name in ~/.aws/credentials',
  },
  path: { placeHolder: 'backups/clusters' },
};

/** An access key or a secret key of AWS, or an assignment. */
const LOOKS_LIKE_KEY = /^(A[KS]IA[A-Z0-9]{12,}|[\w/+]{40})$|[=:]/;

export interface LocationInputs {
  title: string;
  /** An address to try first. Only the keys of its bucket are asked for. */
  known?: string | undefined;
  /** Returns why a well-formed address can't be added. */
  problemOf: (address: string) => string | undefined;
  loadRemotes: () => Promise<readonly string[]>;
}

/** Asks for the address of a location. Each step has a Back button, and earlier answers are filled in again. */
export class LocationWizard {
  readonly #answers: Answers = {};
  #kind: (typeof KINDS)[number] | undefined;
  /** A single remote is taken without a question, and is no step. */
  #hasOneRemote = false;
  #hasAsked = false;

  constructor(
    private readonly ui: Ui,
    private readonly inputs: LocationInputs,
  ) {}

  /** Another call starts at the first question after the type. */
  async ask(): Promise<string> {
    const known = this.#hasAsked ? undefined : this.inputs.known;
    this.#hasAsked = true;
    if (known !== undefined) return this.#askKeysOf(known);
    let at = this.#kind === undefined ? 0 : 1;
    for (;;) {
      const step = { title: this.inputs.title, step: at + 1, canGoBack: at > 0 };
      if (at === 0 || this.#kind === undefined) {
        const chosen = this.#kind?.label;
        const kind = await this.ui.pickStep(
          { ...step, chosen },
          KINDS,
          'Select the type of the location',
        );
        if (kind === BACK) dismiss();
        [this.#kind, at] = [kind, 1];
        continue;
      }
      const { id } = this.#kind;
      const next = FIELDS[id].filter((one) => one !== 'remote' || !this.#hasOneRemote)[at - 1];
      const field = next === 'secretKey' && !this.#answers.keyId ? 'profile' : next;
      if (field === undefined) return addressOf(id, this.#answers);
      const answer = await this.#askField(id, field, step);
      if (answer !== BACK) this.#answers[field] = answer.trim();
      if (field === 'remote' && this.#hasOneRemote) continue;
      at += answer === BACK ? -1 : 1;
    }
  }

  /** The keys that were entered for the address that `ask` has returned. */
  get keys(): AccessKeys | undefined {
    const { keyId, secretKey } = this.#answers;
    if (this.#kind?.id !== 's3' || !keyId || !secretKey) return undefined;
    return { accessKeyId: keyId, secretAccessKey: secretKey };
  }

  async #askKeysOf(address: string): Promise<string> {
    const parsed = parseCopyAddress(address);
    if (typeof parsed === 'string' || parsed.kind !== 's3' || parsed.options.profile !== undefined)
      return address;
    this.#kind = KINDS[1];
    Object.assign(this.#answers, parsed.options, { bucket: address.split('?')[0] });
    for (const field of ['keyId', 'secretKey'] as const) {
      const answer = await this.#askField('s3', field, {
        title: `Keys of ${locationText(address)}`,
        canGoBack: false,
      });
      if (answer === BACK) dismiss();
      this.#answers[field] = answer.trim();
      if (this.#answers[field] === '') break;
    }
    return address;
  }

  async #askField(kind: Kind, field: Field, step: Step) {
    if (field === 'remote') return this.#askRemote(step);
    return this.ui.inputStep(step, {
      ...INPUTS[field],
      ...(field === 'path' && {
        prompt: `Enter the folder on the remote "${this.#answers.remote}".`,
      }),
      value: this.#answers[field] ?? '',
      problem: (value) => this.#problemOf(kind, field, value.trim()),
    });
  }

  async #askRemote(step: Step) {
    const remotes = this.inputs.loadRemotes();
    const outcome = await this.ui.busyStep(step, 'Reading the remotes of rclone…', remotes);
    if (outcome !== 'loaded') return outcome;
    const items = (await remotes).map((label) => ({ label }));
    const [first] = items;
    this.#hasOneRemote = items.length === 1;
    if (first !== undefined && this.#hasOneRemote) return first.label;
    const chosen = this.#answers.remote;
    const picked = await this.ui.pickStep({ ...step, chosen }, items, 'Select a remote');
    return typeof picked === 'object' ? picked.label : picked;
  }

  #problemOf(kind: Kind, field: Field, value: string): string | undefined {
    if (value === '' && (field === 'folder' || field === 'bucket')) return `Enter a ${field}.`;
    if (value === '' && field === 'secretKey') return 'Enter the secret access key.';
    if ((field === 'profile' || field === 'region') && LOOKS_LIKE_KEY.test(value)) {
      return `Enter the name of a ${field}, not a key. Keys have their own step.`;
    }
    const address = addressOf(kind, { ...this.#answers, [field]: value });
    const parsed = parseCopyAddress(address);
    if (typeof parsed === 'string') return `${parsed}.`;
    if (parsed.kind !== kind) return 'This is not a folder. Go back, and select another type.';
    return field === 'profile' || field === FIELDS[kind].at(-1)
      ? this.inputs.problemOf(address)
      : undefined;
  }
}

function addressOf(kind: Kind, answers: Answers): string {
  const { folder = '', remote = '', path = '', bucket = '' } = answers;
  if (kind === 'folder') return folder;
  if (kind === 'rclone') return `rclone:${remote}:${path}`;
  const options = BUCKET_OPTIONS.flatMap((name) => {
    const value = name === 'profile' && answers.keyId ? '' : (answers[name] ?? '');
    // Colons and slashes stay readable.
    return value === '' ? [] : `${name}=${value.replace(/[%&+?# ]/g, encodeURIComponent)}`;
  });
  const start = `s3://${bucket.replace(/^s3:\/\//i, '')}`;
  if (options.length === 0) return start;
  return `${start}${start.includes('?') ? '&' : '?'}${options.join('&')}`;
}
