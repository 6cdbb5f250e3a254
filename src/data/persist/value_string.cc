#include "data/persist/value_string.h"

#include "data/persist/string_parts.h"

namespace banyan::persist {

using store::Entry;

namespace {

class TextLoader final : public ValueLoader {
 public:
  explicit TextLoader(Bytes key) : key_(key) {}

  Result<bool> step(RdbReader& reader) override {
    if (!size_) {
      TRY(size_, parts_.begin(reader));
    } else {
      TRY(const Bytes part, parts_.next(reader));
      append(part);
    }
    return parts_.at_end();
  }
  Entry* take() override {
    const bool is_long = text_->size > store::kInlineBytesMax && text_->size == *size_;
    return Entry::make(
        key_, is_long ? store::StringValue::taking(text_) : store::StringValue::of(text_->text()));
  }
  std::size_t forget() override { return std::exchange(text_->size, 0); }

 private:
  // The size is only a claim, so the room is at most kGrowth times what has come. It grows by that
  // factor and ends at the size, so the last copy is of a small part of the text.
  void append(Bytes part) {
    constexpr std::size_t kGrowth = 32;
    if (const std::size_t needed = text_->size + part.size(); needed > text_->capacity) {
      std::size_t capacity = *size_;
      while (capacity / kGrowth >= needed) capacity /= kGrowth;
      text_ = make_blob(text_->text(), capacity);
    }
    std::ranges::copy(part, text_->data() + text_->size);
    text_->size += part.size();
  }

  const Bytes key_;
  StringParts parts_;
  std::optional<std::uint64_t> size_;
  BlobPtr text_ = make_blob({}, 0);
};

}  // namespace

bool append_text(std::string& out, const Entry& entry, Compression compression,
                 ValueProgress& progress) {
  if (entry.is_integer()) {
    progress.spend(sizeof entry.integer());
    append_int_string(out, entry.integer());
    return true;
  }
  IntegerText room;
  const Bytes text = entry.text(room);
  // To compress a very long one takes so much time that others would notice: in pieces, it is
  // written as it is.
  constexpr std::size_t kOneElementMax = 4UL * 1024 * 1024;
  if (text.size() <= kOneElementMax || progress.work == ValueProgress::kAllWork) {
    progress.spend(text.size());
    append_string(out, text, compression);
    return true;
  }
  if (progress.next == 0) append_length(out, text.size());
  const Bytes piece = text.substr(progress.next, progress.work);
  out += piece;
  progress.next += piece.size();
  progress.spend(piece.size());
  return progress.next == text.size();
}

Result<Entry*> load_text(RdbReader& reader, Bytes key) {
  std::string scratch;
  TRY(const Bytes text, reader.string(scratch));
  return Entry::make(key, store::StringValue::of(text));
}

std::unique_ptr<ValueLoader> text_loader(Bytes key) { return std::make_unique<TextLoader>(key); }

}  // namespace banyan::persist
