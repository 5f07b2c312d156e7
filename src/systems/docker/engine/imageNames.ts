/** Splits `registry/db:16@sha256:…`. */
export function parseImageName(name: string) {
  const [, repository = name, tag, digest] = /^(.*?)(?::([\w.-]+))?(?:@(.*))?$/.exec(name) ?? [];
  return { repository, tag, digest };
}

/** Returns the host in an image's name, or undefined for the default registry (distribution/reference, `splitDockerDomain`). */
export function registryOf(name: string): string | undefined {
  const [, first = ''] = /^([^/]+)\//.exec(name) ?? [];
  return first === 'localhost' || /[.:A-Z]/.test(first) ? first : undefined;
}

/** A name without a registry and without an owner is an official image, or a local one. */
export function mayBePrivate(name: string): boolean {
  return name.includes('/');
}

export function withoutDigest(name: string): string {
  return name.replace(/@.*$/, '');
}

/** Whether a name is safe in a URL path, where another text could address a different endpoint. */
export function isImageName(name: string): boolean {
  return /^\w[\w.:/@-]{0,510}$/.test(name) && !name.includes('..');
}

/** Whether a name can refer to another image tomorrow, unlike a digest or the image's own ID. */
export function isTag(name: string, imageId: string): boolean {
  const hex = (id: string) => id.replace(/^sha256:/, '');
  return !name.includes('@') && !hex(imageId).startsWith(hex(name));
}

/** Adds `latest` to a name that has neither a tag nor a digest. */
export function withTag(name: string): string {
  const { tag, digest } = parseImageName(name);
  return tag === undefined && digest === undefined ? `${name}:latest` : name;
}

/** Returns the start of an ID, as `docker images` shows it. */
export function shortImageId(id: string): string {
  return id.replace(/^sha256:/, '').slice(0, 12);
}

/** Shortens the digest in a name, for people. */
export function shortImageName(name: string): string {
  return name.replace(/(@sha256:\w{12})\w+$/, '$1…');
}
