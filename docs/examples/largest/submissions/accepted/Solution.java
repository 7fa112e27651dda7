class Solution {
    static int largest(int[] numbers) {
        return java.util.Arrays.stream(numbers).max().getAsInt();
    }
}
