// Everything shown has an address: `#/resource/Website`, `#/?filter=db`.

export const address = $state({ place: [''], query: {} as Record<string, string> });

export function readAddress() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?');
  try {
    address.place = path.split('/').map(decodeURIComponent);
  } catch {
    address.place = [''];
  }
  address.query = Object.fromEntries(new URLSearchParams(query));
}

export const linkTo = (...place: (string | number)[]) => '#/' + place.map(encodeURIComponent).join('/');

export function go(...place: (string | number)[]) {
  location.hash = linkTo(...place);
}

/** This page in another node's console. */
export const linkOn = (node: string) => `https://${encodeURIComponent(node)}:${location.port}/${linkTo(...address.place)}`;

/** A value that lives in the address, for `bind:value`. */
export const parameter = (name: string) => ({
  get value() {
    return address.query[name] ?? '';
  },
  set value(value: string) {
    address.query[name] = value;
    const query = new URLSearchParams(Object.entries(address.query).filter((pair) => pair[1]));
    history.replaceState(null, '', `${linkTo(...address.place)}?${query}`);
  },
});
