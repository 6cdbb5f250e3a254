#include "dispatch/fetcher.h"

#include "dispatch/client_state.h"
#include "dispatch/cold_disk.h"

namespace banyan::dispatch {

bool Fetcher::has_values(const commands::Session& session, const Request& request) const {
  if (!needs_values(*request.found.spec, batch_.words(request))) return true;
  if (implies_keys(*request.found.spec, batch_.words(request))) return false;
  for (const store::Key& key : batch_.keys(request)) {
    const store::Entry* const stub =
        find_stub_on_disk(shared_.keyspace, session.database, key, context_.now);
    if (stub == nullptr) [[likely]]
      continue;
    const Result<std::string>* const record =
        session.fetched == nullptr ? nullptr : session.fetched->find(stub->cold().place.id());
    if (record == nullptr || !*record) return false;
  }
  return true;
}

void Fetcher::add(ColdKeys& keys, const commands::Session& session, const Request& request) const {
  const commands::CommandSpec& spec = *request.found.spec;
  const ClientState* const state = find_state(session);
  if (state == nullptr || !has(spec.flags, commands::Flag::runs_queue))
    return keys.add(spec, batch_.words(request), batch_.keys(request));
  if (state->transaction.broken) return;
  for (const QueuedCommand& command : state->transaction.commands)
    keys.add(*command.found.spec, command.words.get());
}

static bool may_write(const commands::Session& session, const commands::CommandSpec& spec) {
  using commands::Flag;
  const ClientState* const state = find_state(session);
  const bool runs_queue = state != nullptr && has(spec.flags, Flag::runs_queue);
  return !has(spec.flags, Flag::moves_keys) &&
         has(runs_queue ? state->transaction.any : spec.flags, Flag::write | Flag::may_replicate);
}

Result<bool> Fetcher::fetch(commands::Session& session, const Request& request) {
  commands::FetchedValues* const fetched = session.fetched.get();
  const bool has_waited = fetched != nullptr && fetched->command == session.commands;
  if (has_waited && fetched->failure) return std::unexpected(*std::exchange(fetched->failure, {}));
  ColdKeys keys(shared_.keyspace, session.database, context_.now, fetched);
  keys.limit(shared_.cold_disk->fetch_bytes_max());
  add(keys, session, request);
  if (keys.failure()) return std::unexpected(*keys.failure());
  if (!keys.has_reads()) return false;
  TRY_DO(shared_.cold_disk->admit_fetch());
  // A write brings its values back, so it needs memory even if it only removes elements.
  if (session.is_client() && may_write(session, *request.found.spec) &&
      shared_.cold_disk->is_overfull())
    return fail(Errc::oom);
  const unsigned rounds = has_waited ? fetched->rounds_left : kRoundsMax;
  if (rounds == 0) return false;
  start(session, request, keys, rounds);
  return true;
}

void Fetcher::start(commands::Session& session, const Request& request, ColdKeys& keys,
                    unsigned rounds) {
  keys.limit(keys.bytes() + std::min(kAheadBytesMax, shared_.cold_disk->fetch_bytes_max() / 8));
  const std::span<const Request> requests = batch_.requests();
  for (const Request& later :
       requests.subspan(1 + static_cast<std::size_t>(&request - requests.data())))
    if (later.found.spec != nullptr && later.found.spec->arity.accepts(later.word_count))
      keys.add(*later.found.spec, batch_.words(later), batch_.keys(later));

  auto fetched = std::make_shared<commands::FetchedValues>();
  if (session.fetched != nullptr) fetched->records = std::move(session.fetched->records);
  std::erase_if(fetched->records, [&](const auto& record) { return !keys.needs(record.first); });
  fetched->command = session.commands;
  fetched->rounds_left = rounds - 1;
  readers_[session.id] = session.fetched = fetched;

  // MIGRATE looks at its keys again after the target has answered.
  const Promotion promotion = has(request.found.spec->flags, commands::Flag::moves_keys)
                                  ? Promotion::if_room
                              : session.no_touch ? Promotion::never
                                                 : Promotion::if_repeated;
  shared_.cold_disk->fetch(
      worker_, keys.take_reads(), promotion,
      [this, client = session.id, fetched](std::vector<store::ColdRead> reads) {
        const auto reader = readers_.find(client);
        if (reader == readers_.end() || reader->second != fetched) return;
        readers_.erase(reader);
        for (store::ColdRead& read : reads)
          fetched->records.emplace(read.id, std::move(read.record));
        host_.resume_later(client);
      });
}

void Fetcher::on_room() {
  for (const std::uint64_t client : std::exchange(writers_, {})) host_.resume_later(client);
}

void Fetcher::give_up(const Error& error) {
  for (const auto& [client, fetched] : std::exchange(readers_, {})) {
    fetched->failure = error;
    host_.resume_later(client);
  }
}

}  // namespace banyan::dispatch
