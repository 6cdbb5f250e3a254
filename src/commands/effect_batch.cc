#include "commands/effect_batch.h"

namespace banyan::commands {

void EffectBatch::add(Bytes word) {
  if (!effects_.wanted()) return;
  text_ += word;
  ends_.push_back(text_.size());
}

void EffectBatch::log(std::initializer_list<Bytes> head, std::initializer_list<Bytes> tail) {
  log(When::instead, head, tail);
}

void EffectBatch::log_before(std::initializer_list<Bytes> head) { log(When::before, head, {}); }

void EffectBatch::log(When when, std::initializer_list<Bytes> head,
                      std::initializer_list<Bytes> tail) {
  if (ends_.empty()) return;
  words_.reserve(head.size() + size() + tail.size());
  words_.assign(head);
  std::size_t begin = 0;
  for (const std::size_t end : ends_) {
    words_.push_back(Bytes(text_).substr(begin, end - begin));
    begin = end;
  }
  words_.insert(words_.end(), tail);
  when == When::before ? effects_.before(words_) : effects_.instead(words_);
  text_.clear();
  ends_.clear();
}

}  // namespace banyan::commands
