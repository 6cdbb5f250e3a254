#include "programs/proxy/core/receipt_choice.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>

#include "resp/request_writer.h"

namespace banyan::proxy {

std::uint64_t fingerprint(const client::CommandFacts& facts, Words words, const Access& access) {
  std::vector<Bytes> parts(words.begin(), words.end());
  parts[0] = facts.name;
  parts[find_timeout(facts, words)] = {};
  if (!facts.name.starts_with("blmove") && facts.name != "brpoplpush" &&
      facts.name != "xreadgroup") {
    std::vector<std::size_t> keys;  // they are adjacent
    find_keys(facts, words, keys);
    if (!keys.empty()) std::ranges::sort(std::span(parts).subspan(keys[0], keys.size()));
  }
  std::string text = fmt::format("{} {} ", access.protocol, access.database);
  resp::append_command(text, parts);
  return std::hash<std::string>()(text);
}

OpenReceipts::Receipt choose_receipt(Client& client, const client::CommandFacts& facts,
                                     Words words) {
  constexpr std::size_t kRunIdDigits = 16;
  const std::uint64_t own = fingerprint(facts, words, client.login().access());
  if (const OpenReceipts::Receipt* const open = client.open_receipts.find(own)) return *open;
  WorkerContext& worker = client.worker();
  const Bytes run_id = Bytes(worker.common().run_id).substr(0, kRunIdDigits);
  return {.fingerprint = own,
          .caller = client.open_receipts.next_caller(fmt::format("{}:{}", run_id, client.id())),
          .number = worker.next_receipt_number()};
}

std::string encode_receipt(const OpenReceipts::Receipt& receipt) {
  return resp::encode_command(
      {"CLIENT", "RECEIPT", receipt.caller, std::to_string(receipt.number)});
}

}  // namespace banyan::proxy
