// The view of nodes, regions and shards.

import {showNodes, showRegions, showShards} from './tables.js';

export class Nodes {
  #section;
  #colors;

  constructor(section, {colors}) {
    this.#section = section;
    this.#colors = colors;
  }

  refresh(cluster) {
    showNodes(this.#section.querySelector('#members tbody'), cluster.nodes, this.#colors);
    showRegions(this.#section.querySelector('#regions'), cluster.region_links ?? []);
    showShards(this.#section.querySelector('#shards tbody'), cluster, this.#colors);
  }
}
