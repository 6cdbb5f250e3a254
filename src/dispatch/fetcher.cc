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
  add_rest_of_batch(keys, request);
  const std::uint64_t ticket = has_waited ? fetched->ticket : ++tickets_;
  if (bytes_in_flight_ < shared_.cold_disk->bytes_in_flight_max() && (has_waited || line_.empty()))
    start(session, request, keys, rounds);
  else
    line_[ticket] = {session.id, begin_wait(session, keys, rounds), keys.bytes()};
  session.fetched->ticket = ticket;
  return true;
}

void Fetcher::add_rest_of_batch(ColdKeys& keys, const Request& request) const {
  keys.limit(keys.bytes() + std::min(kAheadBytesMax, shared_.cold_disk->fetch_bytes_max() / 8));
  const std::span<const Request> requests = batch_.requests();
  for (const Request& later :
       requests.subspan(1 + static_cast<std::size_t>(&request - requests.data())))
    if (later.found.spec != nullptr && later.found.spec->arity.accepts(later.word_count))
      keys.add(*later.found.spec, batch_.words(later), batch_.keys(later));
}

Fetcher::Fetched Fetcher::begin_wait(commands::Session& session, const ColdKeys& keys,
                                     unsigned rounds_left) {
  auto fetched = std::make_shared<commands::FetchedValues>();
  if (session.fetched != nullptr) fetched->records = std::move(session.fetched->records);
  std::erase_if(fetched->records, [&](const auto& record) { return !keys.needs(record.first); });
  fetched->command = session.commands;
  fetched->rounds_left = rounds_left;
  return readers_[session.id] = session.fetched = fetched;
}

bool Fetcher::end_wait(std::uint64_t client, const Fetched& fetched) {
  const auto reader = readers_.find(client);
  if (reader == readers_.end() || reader->second != fetched) return false;
  readers_.erase(reader);
  host_.resume_later(client);
  return true;
}

void Fetcher::start(commands::Session& session, const Request& request, ColdKeys& keys,
                    unsigned rounds) {
  const Fetched fetched = begin_wait(session, keys, rounds - 1);
  bytes_in_flight_ += keys.bytes();
  // MIGRATE looks at its keys again after the target has answered.
  const Promotion promotion = has(request.found.spec->flags, commands::Flag::moves_keys)
                                  ? Promotion::if_room
                              : session.no_touch ? Promotion::never
                                                 : Promotion::if_repeated;
  shared_.cold_disk->fetch(worker_, keys.take_reads(), promotion,
                           [this, client = session.id, fetched,
                            bytes = keys.bytes()](std::vector<store::ColdRead> reads) {
                             bytes_in_flight_ -= bytes;
                             if (end_wait(client, fetched))
                               for (store::ColdRead& read : reads)
                                 fetched->records.emplace(read.id, std::move(read.record));
                             advance_line();
                           });
}

// Resumes waiting clients until their reads reach the limit. A resumed client may need no read
// after all, and would then not advance the line, so the next turn of the loop calls this again.
void Fetcher::advance_line() {
  const std::size_t limit = shared_.cold_disk->bytes_in_flight_max();
  if (bytes_in_flight_ >= limit) return;
  for (std::size_t bytes = bytes_in_flight_; bytes < limit && !line_.empty();) {
    const InLine first = std::move(line_.extract(line_.begin()).mapped());
    if (end_wait(first.client, first.fetched)) bytes += first.bytes;
  }
  if (!line_.empty()) host_.post_inside([this] { advance_line(); });
}

// Records that were read ahead would take the room that the writer is waiting for. Those for which
// this command has waited must stay, or else it might never run, so it goes on before the others.
void Fetcher::await_room(commands::Session& session) {
  commands::FetchedValues* const fetched = session.fetched.get();
  if (fetched != nullptr && fetched->command != session.commands) fetched->records.clear();
  const bool has_records = fetched != nullptr && !fetched->records.empty();
  writers_.insert(has_records ? writers_.begin() : writers_.end(), session.id);
}

void Fetcher::on_room() {
  for (const std::uint64_t client : std::exchange(writers_, {})) host_.resume_later(client);
}

void Fetcher::give_up(const Error& error) {
  line_.clear();
  for (const auto& [client, fetched] : std::exchange(readers_, {})) {
    fetched->failure = error;
    host_.resume_later(client);
  }
}

}  // namespace banyan::dispatch
