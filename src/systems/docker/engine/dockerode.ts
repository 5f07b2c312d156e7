import Dockerode from 'dockerode';

export type SwarmObjectKind = 'service' | 'node' | 'secret' | 'config';
export type ObjectKind = SwarmObjectKind | 'container' | 'image' | 'volume' | 'network';

/**
 * dockerode puts names into paths as they are. Ours may come from a backup, so they are escaped here. `getImage` is the
 * exception, because the slashes of an image's name are part of the path.
 */
export class Docker extends Dockerode {
  override getContainer = (name: string) => super.getContainer(encodeURIComponent(name));
  override getVolume = (name: string) => super.getVolume(encodeURIComponent(name));
  override getNetwork = (name: string) => super.getNetwork(encodeURIComponent(name));
  override getService = (name: string) => super.getService(encodeURIComponent(name));
  override getNode = (name: string) => super.getNode(encodeURIComponent(name));
  override getSecret = (name: string) => super.getSecret(encodeURIComponent(name));
  override getConfig = (name: string) => super.getConfig(encodeURIComponent(name));

  /** Also accepts a definition from a backup, which has no static type. */
  override createNetwork = (definition: object) =>
    super.createNetwork(definition as Dockerode.NetworkCreateOptions);

  /** Returns an object whose kind is only known at run time. */
  getObject<Kind extends ObjectKind>(kind: Kind, name: string) {
    return {
      container: this.getContainer(name),
      image: this.getImage(encodeURIComponent(name)),
      volume: this.getVolume(name),
      network: this.getNetwork(name),
      service: this.getService(name),
      node: this.getNode(name),
      secret: this.getSecret(name),
      config: this.getConfig(name),
    }[kind];
  }
}
