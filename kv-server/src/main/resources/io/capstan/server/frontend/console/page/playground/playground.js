// The playground: puts, gets and deletes rows through any node, and explains each response.

import {each, set, show, showName, showOptions} from '../dom.js';
import {link} from '../routes.js';
import {row, titlesOf} from '../tables.js';
import {parseKey} from '../tuple.js';
import {Links} from './links.js';
import {Picture} from './picture.js';
import {showStages} from './stages.js';
import {agreement, basis, comparison, describeRequest, explain, outcome} from './words.js';

const ANSWERS = 8;

const EACH = '*';
const LEVELS = {
  '': 'default', strong: 'strong', session: 'session', bounded: 'bounded, 1 s', eventual: 'eventual',
};
const QUORUMS = {'': 'default', one: 'one', majority: 'majority', all: 'all'};
const REGIONAL_QUORUMS = {'local-majority': 'local majority', 'each-majority': 'each majority'};

export class Playground {
  #section;
  #colors;
  #picture;
  #form;
  #api;
  #app;
  #links;
  #features = null;
  #nodes = [];
  #session = '';
  #answers = [];

  constructor(section, app) {
    const {api, colors} = app;
    this.#section = section;
    this.#api = api;
    this.#app = app;
    this.#links = new Links(this.#find('#links'), this.#find('#situation'), api, colors);
    this.#colors = colors;
    this.#picture = new Picture(this.#find('#picture'), colors);
    this.#form = this.#find('#row');
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      this.#send(event.submitter.value);
    });
    this.#form.elements.value.addEventListener('keydown', event => {
      if (event.key === 'Enter') {
        event.preventDefault();
        this.#form.requestSubmit(this.#form.querySelector('[value=put]'));
      }
    });
    this.#form.elements.key.addEventListener('input', ({target}) => target.setCustomValidity(problemOf(target.value)));
    this.#form.elements.keyspace.addEventListener('change', () => this.#showChoices());
    this.#find('#forget').addEventListener('click', () => {
      this.#session = '';
      show(this.#find('#outcome'), 'Started a new session.');
    });
  }

  #find(selector) {
    return this.#section.querySelector(selector);
  }

  async refresh(cluster) {
    this.#features = this.#app.features;
    this.#nodes = cluster.nodes.map(node => node.id);
    this.#showChoices();
    await this.#links.refresh(this.#features, this.#nodes);
  }

  #showChoices() {
    const {keyspace, node, level, quorum, region} = this.#form.elements;
    showOptions(keyspace, this.#features.keyspaces.map(({name}) => [name, name]));
    const targets = this.#features.nodes.length === 0 ? [this.#features.asked] : this.#features.nodes;
    showOptions(node, [
      ['', 'any node'], ...targets.map(id => [id, `${id} only`]),
      ...(targets.length > 1 ? [[EACH, 'each node in turn']] : []),
    ]);
    const eventual = this.#mode() === 'eventual';
    const {strong, ...weaker} = LEVELS;
    showOptions(level, Object.entries(eventual ? weaker : LEVELS));
    const {regions} = this.#features;
    showOptions(region, (regions ?? []).map(name => [name, name]));
    region.parentElement.hidden = !regions;
    region.disabled = !eventual;
    const quorums = regions ? {...QUORUMS, ...REGIONAL_QUORUMS} : QUORUMS;
    showOptions(quorum, Object.entries(eventual ? quorums : {'': 'EVENTUAL only'}));
    quorum.disabled = !eventual;
  }

  #mode() {
    const chosen = this.#form.elements.keyspace.value;
    return this.#features.keyspaces.find(({name}) => name === chosen)?.mode;
  }

  async #send(verb) {
    const {keyspace, key, value, level, quorum, region, node} = this.#form.elements;
    const request = {keyspace: keyspace.value, verb, key: key.value, quorum: quorum.value};
    request.region = region.disabled ? '' : region.value;
    if (verb === 'put') {
      request.value = value.value;
    } else if (verb === 'get') {
      request.level = level.value;
    }
    set(this.#section, {'aria-busy': true});
    if (node.value === EACH) {
      await this.#compare(request);
    } else {
      const answer = await this.#execute(node.value, request);
      this.#session = answer.error?.code.startsWith('TOKEN_') ? '' : answer.session ?? this.#session;
      this.#add(answer);
    }
    set(this.#section, {'aria-busy': null});
    set(this.#find('#answer a'), {href: link('ring', {keyspace: request.keyspace, key: request.key}), hidden: request.key ? null : ''});
  }

  /** Queries each node without advancing the session, which would make lagging nodes reject reads. */
  async #compare(request) {
    const answers = [];
    for (const id of this.#features.nodes) {
      answers.push(await this.#execute(id, request));
      this.#add(answers.at(-1));
    }
    show(this.#find('#outcome'), comparison(answers));
    set(this.#find('#outcome'), {class: null});
    show(this.#find('#why'), agreement(answers));
    this.#picture.compare(answers);
    showStages(this.#find('#request-stages'), null);
  }

  /** Sends a request that only `target` may serve, or any node if `target` is empty. */
  async #execute(target, request) {
    const self = this.#features.asked;
    const receivedBy = target || self;
    const mode = this.#mode();
    const started = performance.now();
    const result = await this.#api.execute(
      {...request, key: parseKey(request.key)}, {session: this.#session, forward: !target, proxyTo: receivedBy === self ? '' : target});
    const node = result.receipt?.served_by || receivedBy;
    return {...result, request, mode, receivedBy, node, millis: performance.now() - started};
  }

  #add(answer) {
    show(this.#find('#outcome'), outcome(answer));
    set(this.#find('#outcome'), {class: answer.error ? 'bad' : null});
    show(this.#find('#why'), explain(answer, this.#nodes));
    this.#picture.update(answer, this.#links.state);
    showStages(this.#find('#request-stages'), answer.receipt);
    this.#answers = [answer, ...this.#answers].slice(0, ANSWERS);
    this.#find('#answers').hidden = false;
    const body = this.#find('#answers tbody');
    const titles = titlesOf(body);
    each(body, this.#answers, () => row(titles), (line, each) => {
      const [node, request, answered, base] = line.children;
      showName(node, each.node, this.#colors.of(each.node));
      show(request, describeRequest(each.request));
      show(answered, outcome(each));
      show(base, basis(each));
    });
  }
}

function problemOf(key) {
  try {
    parseKey(key);
    return '';
  } catch (failure) {
    return failure.message;
  }
}
