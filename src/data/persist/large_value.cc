#include "data/persist/large_value.h"

#include "data/persist/value_module.h"
#include "data/persist/values.h"

namespace banyan::persist {

namespace {
constexpr std::size_t kModuleIdBytes = 9;
}  // namespace

std::unique_ptr<LargeValue> LargeValue::begin(const RdbKey& key, const Options& options) {
  if (key.payload.size() < kModuleIdBytes) return nullptr;
  if (key.type == RdbType::module_2 &&
      !can_load_module(RdbReader(key.payload).length().value_or(0)))
    return nullptr;
  auto value = std::make_unique<LargeValue>(key, options);
  return value->loader_ != nullptr ? std::move(value) : nullptr;
}

LargeValue::LargeValue(const RdbKey& key, const Options& options)
    : options_(options), name_(key.key), head_(key.payload.substr(0, kModuleIdBytes)), key_(key) {
  key_.key = name_;
  key_.payload = head_;
  key_.large = this;
  loader_ = loader_for(key.type, name_,
                       {.limits = options_.limits,
                        .now = options_.now,
                        .keep_expired = options_.keep_expired,
                        .remark = &remark_});
}

Result<bool> LargeValue::read(Bytes& input) {
  constexpr std::uint64_t kForgottenAtOnce = 256UL * 1024;  // of the payload
  RdbReader reader(input, key_.payload_offset + bytes_);
  std::size_t taken = 0;
  Result<bool> is_last = false;
  while (is_last && !*is_last) {
    is_last = loader_->step(reader);
    if (is_last) taken = reader.position();
    if (options_.only_checks && bytes_ + taken - forgotten_at_ >= kForgottenAtOnce) {
      forgotten_ += loader_->forget();
      forgotten_at_ = bytes_ + taken;
    }
  }
  input.remove_prefix(taken);
  bytes_ += taken;
  if (is_last) return true;
  if (is_last.error().code() != Errc::need_more)
    return std::unexpected(failed_check(key_.type, std::move(is_last).error()));
  needed_ = reader.needed() - taken;
  return false;
}

Result<store::Entry*> load_value(const RdbKey& key, const LoadOptions& options) {
  if (key.large != nullptr) {
    if (options.remark != nullptr) *options.remark = key.large->remark();
    return key.large->take();
  }
  RdbReader reader(key.payload, key.payload_offset);
  return load_value(reader, key.type, key.key, options);
}

}  // namespace banyan::persist
