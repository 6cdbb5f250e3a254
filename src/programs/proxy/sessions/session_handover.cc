#include "programs/proxy/sessions/session_handover.h"

#include "base/number.h"
#include "programs/proxy/core/client_state.h"
#include "programs/proxy/core/request.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kMovableBytes = 128 * 1024;  // the most input that a waiting session holds
constexpr std::size_t kFactWords = 13;  // the words that precede the channels and CLIENT commands
// A channel begins with a digit for its Way.
constexpr char kTracking = 't', kDurability = 'd', kFieldset = 'f';

std::int64_t read_number(Bytes word) { return parse_int(word).value_or(0); }

std::string write_marked(char mark, const client::Words& command) {
  std::string word(1, mark);
  resp::append_command(word, std::vector<Bytes>(command.begin(), command.end()));
  return word;
}

// Removes a command from `text`. If it does not begin with one, all of it is removed.
std::vector<Bytes> take_command(Bytes& text) {
  std::vector<Bytes> command;
  resp::RequestParser parser;
  const bool is_whole =
      parser.parse(text, {.authenticated = true}, command) == resp::RequestParser::Outcome::command;
  text.remove_prefix(is_whole ? parser.consumed() : text.size());
  return is_whole ? command : std::vector<Bytes>();
}

client::Words read_marked(Bytes word) {
  word.remove_prefix(1);
  const std::vector<Bytes> command = take_command(word);
  return {command.begin(), command.end()};
}

// The description of a client is a series of commands: its facts, its `state`, and the parts that
// only some clients have. A successor passes over commands that it does not know.
ClientState read_state(const std::vector<Bytes>& words) {
  ClientState state;
  for (std::size_t i = 1; i + 1 < words.size(); i += 2) state.emplace(words[i], words[i + 1]);
  return state;
}

void resume_addition(Client& client, const std::vector<Bytes>& words) {
  if (words.size() == 3 && words[0] == "notice" &&
      parse_unsigned(words[1]).value_or(0) <= static_cast<unsigned>(NoticeWish::either)) {
    client.notice.wish = static_cast<NoticeWish>(parse_unsigned(words[1]).value_or(0));
    client.notice.handshake = words[2];
  }
  if (words.size() == 4 && words[0] == "receipt")
    client.open_receipts.open({.fingerprint = parse_unsigned(words[1]).value_or(0),
                               .caller = std::string(words[2]),
                               .number = parse_unsigned(words[3]).value_or(0)});
}

Access read_access(Words words, std::uint64_t id) {
  Access access = {.protocol = static_cast<int>(read_number(words[6])),
                   .database = read_number(words[7]),
                   .user = std::string(words[8]),
                   .password = std::string(words[9])};
  for (const Bytes word : words.subspan(kFactWords))
    if (word[0] == kTracking) {
      access.tracking.push_back(read_marked(word));
      access.tracker = id;
    } else if (word[0] == kDurability) {
      access.durability = read_marked(word);
      access.writer = id;
    }
  return access;
}

// The name comes after the fields.
void resume_fieldset(Client& client, const client::Words& named) {
  if (named.empty()) return;
  (void)client.fieldsets.prepare(named.back(), std::vector<Bytes>(named.begin(), named.end() - 1));
}

// This process may have read another file of users than its predecessor.
bool may_subscribe(const Login& login, Channels::Way way, Bytes name) {
  const users::User* const user = login.guard() != nullptr ? login.guard()->user() : nullptr;
  return user == nullptr || user->rights().allows_channel(name, way == Channels::Way::pattern);
}

}  // namespace

// A transaction must end in the process in which it began, and only this process can decrypt its
// TLS connections.
bool may_move(Client& client) {
  const Connection& connection = client.connection();
  return client.transaction().is_idle() && !connection.is_ending() && !connection.is_evicted() &&
         client.input().held().size() + client.fieldsets.memory_bytes() <= kMovableBytes &&
         !connection.stream().is_encrypted();
}

bool may_leave(Client& client) {
  return client.connection().is_open() && client.replies().is_empty() &&
         client.connection().unsent() == 0 && may_move(client);
}

std::string describe_for_successor(Client& client) {
  const ClientFacts& facts = client.connection().facts();
  const Login& login = client.login();
  const Access& access = login.access();
  std::vector<std::string> words = {
      login.pool().pool().name,
      std::to_string(facts.id),
      std::to_string((client.worker().loop().now() - facts.since) / 1ms),
      facts.name,
      facts.library,
      facts.library_version,
      std::to_string(access.protocol),
      std::to_string(access.database),
      access.user,
      access.password,
      std::string(login.is_logged_in() ? "1" : "0") +
          std::to_string(static_cast<int>(client.replies().mode())),
      std::string(login.user()),
      client.input().held().all()};
  for (const auto& [way, name] : client.channels())
    words.push_back(std::to_string(static_cast<int>(way)) + name);
  for (const client::Words& command : access.tracking)
    words.push_back(write_marked(kTracking, command));
  if (access.writer != 0) words.push_back(write_marked(kDurability, access.durability));
  for (const auto& [name, fieldset] : client.fieldsets.all()) {
    client::Words named = fieldset.fields;
    named.push_back(name);
    words.push_back(write_marked(kFieldset, named));
  }
  std::string out;
  resp::append_command(out, std::vector<Bytes>(words.begin(), words.end()));
  const ClientState state = state_of(client);
  std::vector<Bytes> parts = {"state"};
  for (const auto& [name, value] : state) parts.insert(parts.end(), {name, value});
  resp::append_command(out, parts);
  if (client.notice.wish != NoticeWish::no_notice)
    resp::append_command(out, {"notice", std::to_string(static_cast<int>(client.notice.wish)),
                               client.notice.handshake});
  for (const OpenReceipts::Receipt& each : client.open_receipts.all())
    resp::append_command(out, {"receipt", std::to_string(each.fingerprint), each.caller,
                               std::to_string(each.number)});
  return out;
}

bool is_described_by_old_release(Bytes state) {
  (void)take_command(state);
  const std::vector<Bytes> second = take_command(state);
  return second.empty() || second[0] != "state";
}

void resume_from_predecessor(Client& client, Bytes state) {
  const std::vector<Bytes> first = take_command(state);
  const Words words = first;
  if (words.size() < kFactWords) return client.close();
  const ClientState expected = read_state(take_command(state));
  while (!state.empty()) resume_addition(client, take_command(state));
  ClientFacts& facts = client.connection().facts();
  facts.since -= read_number(words[2]) * 1ms;
  facts.name = words[3];
  facts.library = words[4];
  facts.library_version = words[5];
  client.replies().set_mode(static_cast<ReplyMode>(read_number(words[10].substr(1))));
  client.input().hold(words[12]);
  client.replies().note_write_answered();  // the client may have written just before it moved
  Access access = read_access(words, facts.id);
  access.pin = client.login().pool().pool().pin_of(words[11]);
  client.enter(access);
  client.login().set_selected(expected.contains("database"));
  if (client.login().access().is_tracking()) client.tracking().on_forgotten();
  if (!client.login().restore(words[10].starts_with('1'), words[11])) return client.close();
  for (const Bytes word : words.subspan(kFactWords)) {
    if (word[0] == kFieldset) resume_fieldset(client, read_marked(word));
    if (word[0] == kTracking || word[0] == kDurability || word[0] == kFieldset) continue;
    const auto way = static_cast<Channels::Way>(read_number(word.substr(0, 1)));
    if (!may_subscribe(client.login(), way, word.substr(1))) return client.close();
    client.subscriptions().add({way, std::string(word.substr(1))}, true);
  }
  if (expected != state_of(client)) return client.dismiss();
  if (!client.input().held().empty()) client.connection().schedule();
}

}  // namespace banyan::proxy
