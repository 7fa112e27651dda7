//! Labels of the list of encodings.

labels! {
    Encoding "Encoding" "文件编码"
    EncodingArabic "Arabic (Windows-1256)" "阿拉伯文（Windows-1256）"
    EncodingBaltic "Baltic (Windows-1257)" "波罗的海文字（Windows-1257）"
    EncodingCentralEuropean "Central European (Windows-1250)" "中欧文字（Windows-1250）"
    EncodingCyrillic "Cyrillic (Windows-1251)" "西里尔文（Windows-1251）"
    EncodingGreek "Greek (Windows-1253)" "希腊文（Windows-1253）"
    EncodingHebrew "Hebrew (Windows-1255)" "希伯来文（Windows-1255）"
    EncodingJapanese "Japanese (Shift JIS)" "日文（Shift JIS）"
    EncodingKorean "Korean (EUC-KR)" "韩文（EUC-KR）"
    EncodingSimplifiedChinese "Simplified Chinese (GBK)" "简体中文（GBK）"
    EncodingThai "Thai (Windows-874)" "泰文（Windows-874）"
    EncodingTraditionalChinese "Traditional Chinese (Big5)" "繁体中文（Big5）"
    EncodingTurkish "Turkish (Windows-1254)" "土耳其文（Windows-1254）"
    EncodingVietnamese "Vietnamese (Windows-1258)" "越南文（Windows-1258）"
    EncodingWestern "Western European (Windows-1252)" "西欧文字（Windows-1252）"
}
