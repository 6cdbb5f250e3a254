#include "commands/cold_values.h"

#include "commands/cold_record.h"

namespace banyan::commands {
namespace {

persist::OwnedEntry load_cold(const Context& context, const store::Entry& stub) {
  const Result<std::string>* const record =
      context.fetched == nullptr ? nullptr : context.fetched->find(stub.cold().place.id());
  return record != nullptr && *record ? load_cold_record(stub, **record, context.limits)
                                      : read_cold_value_now(stub, context.limits);
}

}  // namespace

const store::Entry* copy_of_cold(Context& context, const store::Entry& stub) {
  if (context.cold_copies == nullptr) context.cold_copies = std::make_shared<ColdCopies>();
  persist::OwnedEntry& copy = context.cold_copies->entries[stub.cold().place.id()];
  if (copy == nullptr || copy->expiry() != stub.expiry()) copy = load_cold(context, stub);
  return copy.get();
}

void bring_back(Context& context, store::Table& table, const store::Table::Slot& slot) {
  const store::Entry& stub = *slot.entry();
  (void)copy_of_cold(context, stub);
  persist::OwnedEntry entry =
      std::move(context.cold_copies->entries.extract(stub.cold().place.id()).mapped());
  entry->set_access(stub.access());
  table.exchange(slot, entry.release());
}

void drop_copies_of_fields(Context& context) {
  if (context.cold_copies == nullptr) return;
  std::erase_if(context.cold_copies->entries, [](const auto& copy) {
    return copy.second->is_string() || copy.second->type() == values::Type::hash;
  });
}

}  // namespace banyan::commands
